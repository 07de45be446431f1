package io.lattice.gateway.audit;

import org.jspecify.annotations.Nullable;

/// An argument of a log message with a name: text shows it as `name=value`, and a line of JSON has a field for it, too.
public record LogField(String name, @Nullable Object value) {
    /// Names an argument.
    public static LogField keyValue(String name, @Nullable Object value) {
        return new LogField(name, value);
    }

    @Override
    public String toString() {
        return name + "=" + value;
    }
}
