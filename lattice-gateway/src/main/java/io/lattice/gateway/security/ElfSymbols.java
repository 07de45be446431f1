package io.lattice.gateway.security;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/// Looks up symbols in the symbol table of a 64-bit little-endian ELF library, including symbols
/// that the library does not export. [SignatureSchemes] uses it to find a function in netty's
/// BoringSSL library. The offsets are those of the System V ABI.
final class ElfSymbols {
    private static final int SECTIONS_AT = 0x28;
    private static final int SECTION_COUNT_AT = 0x3c;
    private static final int SECTION_BYTES = 64;
    private static final int SECTION_TYPE_AT = 0x04;
    private static final int SECTION_OFFSET_AT = 0x18;
    private static final int SECTION_SIZE_AT = 0x20;
    private static final int SECTION_LINK_AT = 0x28;
    private static final int TYPE_SYMBOL_TABLE = 2;
    private static final int SYMBOL_BYTES = 24;
    private static final int SYMBOL_VALUE_AT = 8;

    private final ByteBuffer file;

    ElfSymbols(ByteBuffer file) {
        this.file = file.order(ByteOrder.LITTLE_ENDIAN);
    }

    /// Returns the address of a symbol, relative to where the library is loaded.
    ///
    /// @throws IOException if the library has no such symbol
    long address(String name) throws IOException {
        ByteBuffer wanted = StandardCharsets.US_ASCII.encode(name + '\0');
        for (int index = 0; index < file.getShort(SECTION_COUNT_AT); index++) {
            int section = section(index);
            if (file.getInt(section + SECTION_TYPE_AT) != TYPE_SYMBOL_TABLE) {
                continue;
            }
            int names = offset(section(file.getInt(section + SECTION_LINK_AT)) + SECTION_OFFSET_AT);
            int first = offset(section + SECTION_OFFSET_AT);
            int end = first + offset(section + SECTION_SIZE_AT);
            for (int symbol = first; symbol < end; symbol += SYMBOL_BYTES) {
                int at = names + file.getInt(symbol);
                if (file.get(at) == wanted.get(0)
                        && file.slice(at, wanted.limit()).equals(wanted)) {
                    return file.getLong(symbol + SYMBOL_VALUE_AT);
                }
            }
        }
        throw new IOException("the library has no symbol " + name);
    }

    private int section(int index) {
        return offset(SECTIONS_AT) + index * SECTION_BYTES;
    }

    private int offset(int at) {
        return Math.toIntExact(file.getLong(at));
    }
}
