package io.lattice.gateway.audit;

import org.jspecify.annotations.Nullable;

/// A named argument of a log message. Text logs show it as `name=value`, and JSON logs also give it
/// a field of its own.
public record LogField(String name, @Nullable Object value) {
    /// Returns a named argument.
    public static LogField keyValue(String name, @Nullable Object value) {
        return new LogField(name, value);
    }

    @Override
    public String toString() {
        return name + "=" + value;
    }
}
