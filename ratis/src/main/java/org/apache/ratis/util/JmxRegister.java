package org.apache.ratis.util;

import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/// Takes the place of Ratis' own class, with which it would show each group as a JMX bean. The first bean has the JVM make all that it has
/// itself, which takes a tenth of a start, and nobody looks at Ratis': metrics and the status page have more.
///
/// Its package has no package-info, which would speak for all of Ratis' classes there.
@NullMarked
public class JmxRegister {
    /// Registers nothing.
    ///
    /// @return null, as Ratis expects of a bean that wasn't registered
    public @Nullable String register(Object bean, Iterable<Supplier<String>> names) {
        return null;
    }

    /// Nothing was registered.
    public boolean unregister() {
        return false;
    }
}
