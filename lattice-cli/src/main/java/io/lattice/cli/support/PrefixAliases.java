package io.lattice.cli.support;

import com.google.protobuf.ByteString;
import io.lattice.proto.inspect.LoadRow;
import io.lattice.proto.inspect.RecordResponse;
import java.util.HashMap;
import java.util.Map;

/// Replaces the key prefixes in a record by numbers, so that a reader can still tell them apart. Not thread-safe.
final class PrefixAliases {
    /// The bound on the memory. Further prefixes share one alias.
    private static final int ALIASES_MAX = 100_000;

    private static final ByteString OTHER = ByteString.copyFromUtf8("hidden");

    private final Map<ByteString, ByteString> aliases = new HashMap<>();

    RecordResponse hide(RecordResponse page) {
        RecordResponse.Builder hidden = page.toBuilder();
        hidden.getIntervalsBuilderList().stream()
                .flatMap(interval -> interval.getTenantsBuilderList().stream())
                .flatMap(load -> load.getPrefixesBuilderList().stream())
                .forEach(this::hide);
        return hidden.build();
    }

    private void hide(LoadRow.Builder row) {
        int count = aliases.size();
        if (count < ALIASES_MAX) {
            aliases.putIfAbsent(row.getPrefix(), ByteString.copyFromUtf8("hidden-" + (count + 1)));
        }
        row.setPrefix(aliases.getOrDefault(row.getPrefix(), OTHER));
    }
}
