package io.lattice.raft.peer;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/// Decides for each Raft address whether a node that has certificates dials it with TLS or in plain
/// text. With [#alwaysTls], every address is dialled with TLS. With [#byUrl], the scheme of the
/// member's peer URL (`http` or `https`) decides, and an address without a known URL is dialled
/// with TLS if this node's own Raft port uses it. A failed handshake never causes a fallback to
/// plain text. Thread-safe.
public final class PeerSchemes {
    private static final String HTTPS = "https://";
    private static final String SCHEME_END = "://";

    private final boolean byUrl;
    private final boolean ownPortUsesTls;
    private final Map<String, Boolean> tlsByAddress = new ConcurrentHashMap<>();
    private final List<Consumer<String>> listeners = new CopyOnWriteArrayList<>();

    private PeerSchemes(boolean byUrl, boolean ownPortUsesTls) {
        this.byUrl = byUrl;
        this.ownPortUsesTls = ownPortUsesTls;
    }

    /// Returns schemes that dial every address with TLS, whatever the peer URLs say.
    public static PeerSchemes alwaysTls() {
        return new PeerSchemes(false, true);
    }

    /// Returns schemes that follow the members' peer URLs.
    ///
    /// @param ownPortUsesTls whether this node's Raft port uses TLS; also decides how an address
    ///     without a known URL is dialled
    public static PeerSchemes byUrl(boolean ownPortUsesTls) {
        return new PeerSchemes(true, ownPortUsesTls);
    }

    /// Returns whether peer URLs have any effect.
    public boolean followsUrls() {
        return byUrl;
    }

    /// Returns whether an address, "host:port", is dialled with TLS.
    public boolean usesTls(String address) {
        return tlsByAddress.getOrDefault(address.toLowerCase(Locale.ROOT), ownPortUsesTls);
    }

    /// Adopts the schemes of these peer URLs, unless the URLs are outdated. They are outdated if
    /// they say that this node has no TLS although it does: version 0.2.0 let a cluster move to TLS
    /// without updating its URLs.
    ///
    /// @param own the URLs of this node, which are among `urls`
    public void learn(Collection<String> urls, Collection<String> own) {
        boolean outdated =
                ownPortUsesTls
                        && !own.isEmpty()
                        && own.stream().noneMatch(url -> url.startsWith(HTTPS));
        if (!byUrl || outdated) {
            return;
        }
        for (String url : urls) {
            String address = url.substring(url.indexOf(SCHEME_END) + SCHEME_END.length());
            boolean before = usesTls(address);
            boolean tls = url.startsWith(HTTPS);
            tlsByAddress.put(address.toLowerCase(Locale.ROOT), tls);
            if (tls != before) {
                listeners.forEach(listener -> listener.accept(address));
            }
        }
    }

    /// Registers a callback that receives each address whose scheme changes. It must not block.
    public void onChange(Consumer<String> listener) {
        listeners.add(listener);
    }
}
