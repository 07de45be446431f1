package io.lattice.cli.tenants;

import com.google.common.base.Splitter;
import com.google.protobuf.Message;
import io.lattice.cli.terminal.Table;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.manifest.Quotas;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.server.time.Durations;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Prints tenants for people.
final class TenantText {
    private TenantText() {}

    static void list(List<TenantStatus> tenants, PrintWriter out, int columns) {
        Table table =
                new Table("TENANT", "GROUP", "STATE", "REVISION", "STORED", "QUOTA", "LEASES");
        for (TenantStatus tenant : tenants) {
            boolean known = tenant.getState() != TenantStatus.State.UNKNOWN;
            table.add(
                    tenant.getName(),
                    tenant.getDocument().getGroup(),
                    state(tenant),
                    known ? tenant.getRevision() : "-",
                    known ? Table.bytes(tenant.getStoredBytes()) : "-",
                    quota(tenant.getDocument().getQuotas()),
                    known ? tenant.getLeases() : "-");
        }
        table.print(out, columns);
        tenants.forEach(tenant -> printProblem(tenant, out));
    }

    private static void printProblem(TenantStatus tenant, PrintWriter out) {
        if (tenant.hasProblem()) {
            out.printf(
                    "%n%s%n  %s%n", tenant.getProblem().getText(), tenant.getProblem().getAdvice());
        }
    }

    private static String quota(Quotas quotas) {
        if (!quotas.hasStoredBytes()) {
            return "default";
        }
        return quotas.getStoredBytes() == 0 ? "none" : Table.limit(quotas.getStoredBytes());
    }

    static String state(TenantStatus tenant) {
        return switch (tenant.getState()) {
            case SERVING -> "serving";
            case SUSPENDED -> "suspended";
            case MOVING -> "moving to " + tenant.getDocument().getMoveTo();
            case FOLLOWING -> "a copy of a running etcd";
            case CANCELLED -> "refuses clients after `lattice adopt cancel`";
            case RESTORING -> "being restored, or a standby";
            case ERASING -> "being erased: run `lattice tenant erase` again";
            case MISSING -> "data missing from its group";
            case UNKNOWN, UNRECOGNIZED -> "unknown: its group does not respond";
        };
    }

    /// Prints a tenant's state, and each of its own settings under the name of its option.
    static void show(TenantStatus tenant, PrintWriter out) {
        TenantDocument document = tenant.getDocument();
        Table table = new Table("tenant", tenant.getName());
        if (!document.getId().isEmpty()) {
            table.add("id", document.getId());
        }
        table.add("state", state(tenant));
        table.add("group", document.getGroup());
        table.add("routing epoch", document.getRoutingEpoch());
        if (tenant.getState() != TenantStatus.State.UNKNOWN) {
            table.add("revision", tenant.getRevision());
            table.add("stored", Table.bytes(tenant.getStoredBytes()));
            table.add("leases", tenant.getLeases());
        }
        if (tenant.getState() == TenantStatus.State.MOVING) {
            table.add("copied", Table.bytes(tenant.getCopiedBytes()));
        }
        if (document.getMovedSecond() > 0) {
            table.add("last moved", Instant.ofEpochSecond(document.getMovedSecond()));
        }
        if (!document.getMoveFailure().isEmpty()) {
            table.add("last move failed", document.getMoveFailure());
        }
        TenantOptions.PATHS.forEach((option, path) -> {
            Object value = setting(document, path);
            if (value != null) {
                table.add(option, text(path, value));
            }
        });
        table.print(out);
        printProblem(tenant, out);
    }

    private static @Nullable Object setting(Message document, String path) {
        Object value = document;
        for (String name : Splitter.on('.').split(path)) {
            if (!(value instanceof Message section)) {
                return null;
            }
            value =
                    section.getAllFields()
                            .get(section.getDescriptorForType().findFieldByName(name));
        }
        return value;
    }

    private static String text(String path, Object value) {
        return switch (value) {
            case List<?> names ->
                    names.stream().map(String::valueOf).collect(Collectors.joining(", "));
            case Long seconds when path.endsWith("_seconds") ->
                    Durations.format(Duration.ofSeconds(seconds));
            case Long millis when path.endsWith("_ms") ->
                    Durations.format(Duration.ofMillis(millis));
            case Long bytes when path.contains("bytes") -> Table.limit(bytes);
            default -> value.toString().toLowerCase(Locale.ROOT);
        };
    }
}
