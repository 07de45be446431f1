package io.lattice.gateway.watch;

import io.grpc.Metadata;
import io.lattice.gateway.rpc.StreamHandover;

/// What a watch stream has to know to continue that of a sick member.
///
/// @param watches how many of the first requests create watches that the client already has
/// @param nextId the lowest watch id that the stream may assign afterwards
record Resumption(int watches, long nextId) {
    /// Reads the result of [#encode] from a call's metadata, which a client cannot set.
    static Resumption of(Metadata headers) {
        String state = headers.get(StreamHandover.STATE);
        if (state == null) {
            return new Resumption(0, 0);
        }
        int space = state.indexOf(' ');
        return new Resumption(
                Integer.parseInt(state.substring(0, space)),
                Long.parseLong(state.substring(space + 1)));
    }

    String encode() {
        return watches + " " + nextId;
    }
}
