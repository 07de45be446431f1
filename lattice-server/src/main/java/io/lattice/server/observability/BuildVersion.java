package io.lattice.server.observability;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/// Reads versions from the properties file that the build generates.
public final class BuildVersion {
    private static final String RESOURCE = "build.properties";

    private BuildVersion() {}

    /// Returns Lattice's version, such as `0.1.0`.
    public static String lattice() {
        return property("version");
    }

    /// Returns the Git commit from which the program was built, or `unknown`.
    public static String commit() {
        return property("commit");
    }

    /// Returns the version of a library whose resources are found by it.
    public static String of(String library) {
        return property(library + ".version");
    }

    private static String property(String name) {
        try (InputStream in = BuildVersion.class.getResourceAsStream(RESOURCE)) {
            if (in == null) {
                throw new IllegalStateException("the build left out " + RESOURCE);
            }
            Properties build = new Properties();
            build.load(in);
            return build.getProperty(name, "");
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "the version can't be read from this program's own jar file, because of an I/O error. Check the disk that Lattice is installed on, and reinstall Lattice.",
                    e);
        }
    }
}
