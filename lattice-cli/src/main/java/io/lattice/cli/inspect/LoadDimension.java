package io.lattice.cli.inspect;

import io.lattice.cli.terminal.KeyText;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.proto.inspect.LoadRow;

/// What the rows of the load are grouped by.
public enum LoadDimension {
    /// The certificate or user, and the host. Anonymous clients on loopback are told apart by their
    /// ports.
    CLIENT,
    CONNECTION,
    USER,
    PREFIX,
    TENANT,
    METHOD;

    private static final String OTHER = "(other)";

    /// Returns the name of the group to which a row belongs.
    String nameOf(LoadRow row) {
        if (row.getMethod().isEmpty() && this != TENANT) {
            return "(other, in tenant " + row.getTenant() + ")";
        }
        return VisibleText.line(
                switch (this) {
                    case CLIENT -> client(row);
                    case CONNECTION -> at(row, row.getAddress());
                    case USER -> row.getUser().isEmpty() ? "(no user)" : row.getUser();
                    case PREFIX ->
                            !row.hasPrefix()
                                    ? OTHER
                                    : row.getPrefix().isEmpty()
                                            ? "(top level)"
                                            : KeyText.of(row.getPrefix());
                    case TENANT -> row.getTenant();
                    case METHOD -> row.getMethod();
                });
    }

    private static String client(LoadRow row) {
        int colon = row.getAddress().lastIndexOf(':');
        String host = colon < 0 ? row.getAddress() : row.getAddress().substring(0, colon);
        boolean loopback = host.startsWith("127.") || host.equals("[::1]");
        return at(row, loopback && name(row).isEmpty() ? row.getAddress() : host);
    }

    private static String name(LoadRow row) {
        return row.getClient().isEmpty() ? row.getUser() : row.getClient();
    }

    private static String at(LoadRow row, String place) {
        return name(row).isEmpty() ? place : name(row) + " at " + place;
    }
}
