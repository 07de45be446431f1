package io.lattice.cli.inspect;

import io.lattice.cli.terminal.KeyText;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.proto.inspect.LoadRow;

/// What the rows of the load are grouped by.
public enum LoadDimension {
    /// The certificate or user, and the host.
    CLIENT,
    CONNECTION,
    USER,
    PREFIX,
    TENANT,
    METHOD;

    private static final String OTHER = "(other)";

    /// Returns the name of the group to which a row belongs.
    String nameOf(LoadRow row) {
        if (row.getTenant().isEmpty() && (this != METHOD || row.getMethod().isEmpty())) {
            return "(other tenants)";
        }
        if (row.getMethod().isEmpty() && this != TENANT) {
            return "(other, in tenant " + row.getTenant() + ")";
        }
        return VisibleText.line(
                switch (this) {
                    case CLIENT -> ClientId.at(name(row), row.getAddress()).toString();
                    case CONNECTION -> new ClientId(name(row), row.getAddress()).toString();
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

    private static String name(LoadRow row) {
        return row.getClient().isEmpty() ? row.getUser() : row.getClient();
    }
}
