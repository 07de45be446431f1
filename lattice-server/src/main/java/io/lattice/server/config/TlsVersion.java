package io.lattice.server.config;

/// Protocol versions that can be asked for as the lowest.
public enum TlsVersion {
    TLS_1_2("1.2"),
    TLS_1_3("1.3");

    private final String text;

    TlsVersion(String text) {
        this.text = text;
    }

    /// The name that JSSE and netty use, such as `TLSv1.3`.
    public String protocol() {
        return "TLSv" + text;
    }

    /// The value in the configuration file.
    @Override
    public String toString() {
        return text;
    }
}
