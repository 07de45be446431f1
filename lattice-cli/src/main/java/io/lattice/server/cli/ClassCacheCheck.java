package io.lattice.server.cli;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs a warning at startup if the JVM was offered its ahead-of-time cache, `lib/lattice.aot`, but
/// does not use it. The cache holds loaded classes and method profiles, which speed up the start.
/// The JVM ignores a cache that does not match its options or jars, and the only symptom is a
/// slower start.
final class ClassCacheCheck {
    private static final Logger LOG = LoggerFactory.getLogger(ClassCacheCheck.class);

    /// The launcher sets this property when it gives the runtime the cache.
    private static final String OFFERED = "lattice.classCache";

    private ClassCacheCheck() {}

    /// Logs a warning if the runtime was given the cache and doesn't use it.
    static void warnIfUnused() {
        boolean isUsed = System.getProperty("java.vm.info", "").contains("sharing");
        if (Boolean.getBoolean(OFFERED) && !isUsed) {
            LOG.warn(
                    "the JVM does not use Lattice's class cache, so the node takes longer to start and to reach full speed. The usual causes are a heap of 32 GB or more (this one has {} MiB), ZGC, or modified jar files. To see the reason, start the node with LATTICE_JAVA_OPTS=-Xlog:aot.",
                    Runtime.getRuntime().maxMemory() >> 20);
        }
    }
}
