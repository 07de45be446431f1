package org.apache.ratis.util;

import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/// Replaces Ratis' class of the same name with a no-op, so that Ratis does not register each group
/// as a JMX bean. Registering the first bean makes the JVM create all its platform beans, which
/// takes a tenth of the startup time. Ratis' beans are not needed, because the metrics and the
/// status page show more.
///
/// This package has no package-info, because that would apply to all of Ratis' classes in the
/// package.
@NullMarked
public class JmxRegister {
    /// Registers nothing.
    ///
    /// @return null, as Ratis expects of a bean that wasn't registered
    public @Nullable String register(Object bean, Iterable<Supplier<String>> names) {
        return null;
    }

    /// Returns false, because nothing was registered.
    public boolean unregister() {
        return false;
    }
}
