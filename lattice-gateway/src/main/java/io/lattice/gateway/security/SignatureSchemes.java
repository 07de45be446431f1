package io.lattice.gateway.security;

import com.google.common.base.Splitter;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.ReferenceCountedOpenSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.internal.PlatformDependent;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Makes BoringSSL accept peers whose keys are P-521 or Ed25519, as Go's TLS does. BoringSSL can
/// verify both, but only after a call that netty neither wraps nor exports, so the function is
/// found in the library's symbol table. Where that fails, the JDK's slower TLS is used instead. It
/// is also used if this node's own key is Ed25519.
///
/// Thread-safe.
public final class SignatureSchemes {
    private static final Logger LOG = LoggerFactory.getLogger(SignatureSchemes.class);
    private static final String FUNCTION = "SSL_CTX_set_verify_algorithm_prefs";

    /// Exported functions. They show where the library is loaded, and that the file is that library.
    private static final List<String> ANCHORS =
            List.of("JNI_OnLoad_netty_tcnative", "JNI_OnUnload_netty_tcnative");

    /// The codes of RFC 8446, section 4.2.3: BoringSSL's defaults, with P-521 and Ed25519.
    private static final short[] SCHEMES = {
        0x0403, 0x0804, 0x0401, 0x0503, 0x0805, 0x0501, 0x0603, 0x0807, 0x0806, 0x0601, 0x0201
    };

    /// Null if BoringSSL or its function is not available.
    private static final @Nullable MethodHandle SET_SCHEMES = OpenSsl.isAvailable() ? link() : null;

    private SignatureSchemes() {}

    /// Returns the fastest library that can sign with the material's key and verify any peer's.
    /// netty cannot give BoringSSL an Ed25519 key to sign with.
    static SslProvider provider(TlsMaterial material) {
        return SET_SCHEMES == null || material.hasEdwardsKey()
                ? SslProvider.JDK
                : SslProvider.OPENSSL;
    }

    /// Makes a context that has not been used yet accept all kinds of keys, and returns it.
    public static SslContext acceptAll(SslContext context) {
        if (SET_SCHEMES == null || !(context instanceof ReferenceCountedOpenSslContext boring)) {
            return context;
        }
        int result;
        try (Arena arena = Arena.ofConfined()) {
            @SuppressWarnings("deprecation") // netty has no other way to the native context
            MemorySegment pointer = MemorySegment.ofAddress(boring.sslCtxPointer());
            MemorySegment schemes = arena.allocateFrom(ValueLayout.JAVA_SHORT, SCHEMES);
            result = (int) SET_SCHEMES.invokeExact(pointer, schemes, (long) SCHEMES.length);
        } catch (Throwable e) {
            throw new IllegalStateException(FUNCTION + " cannot be called", e);
        } finally {
            Reference.reachabilityFence(boring);
        }
        if (result != 1) {
            throw new IllegalStateException("BoringSSL refuses the signature schemes");
        }
        return context;
    }

    @SuppressWarnings("restricted") // the launcher enables native access
    private static @Nullable MethodHandle link() {
        try {
            ElfSymbols symbols = new ElfSymbols(ByteBuffer.wrap(library()));
            long base = base(symbols, ANCHORS.getFirst());
            if (base != base(symbols, ANCHORS.getLast())) {
                throw new IOException("the loaded library differs from the library file");
            }
            return Linker.nativeLinker()
                    .downcallHandle(
                            MemorySegment.ofAddress(base + symbols.address(FUNCTION)),
                            FunctionDescriptor.of(
                                    ValueLayout.JAVA_INT,
                                    ValueLayout.ADDRESS,
                                    ValueLayout.ADDRESS,
                                    ValueLayout.JAVA_LONG));
        } catch (IOException | RuntimeException e) {
            LOG.warn(
                    "using the JDK's TLS, which is slower: BoringSSL cannot be configured. TLS still works, so no action is needed unless it is too slow. Then report a bug with this log.",
                    e);
            return null;
        }
    }

    private static long base(ElfSymbols symbols, String anchor) throws IOException {
        return SymbolLookup.loaderLookup().findOrThrow(anchor).address() - symbols.address(anchor);
    }

    /// Reads the library from where netty loads it: the library path, or else netty's jar.
    private static byte[] library() throws IOException {
        String name = "libnetty_tcnative_linux_" + PlatformDependent.normalizedArch() + ".so";
        for (String directory :
                Splitter.on(File.pathSeparatorChar)
                        .split(System.getProperty("java.library.path", ""))) {
            Path file = Path.of(directory, name);
            if (Files.isRegularFile(file)) {
                return Files.readAllBytes(file);
            }
        }
        try (InputStream in = OpenSsl.class.getResourceAsStream("/META-INF/native/" + name)) {
            if (in == null) {
                throw new IOException(name + " is not found");
            }
            return in.readAllBytes();
        }
    }
}
