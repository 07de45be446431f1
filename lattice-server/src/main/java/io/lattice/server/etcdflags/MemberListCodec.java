package io.lattice.server.etcdflags;

import com.google.common.hash.Hashing;
import io.lattice.raft.files.TextFiles;
import io.lattice.statemachine.storage.DamagedFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/// Encodes the file `initial-cluster`, which has a line NAME=URL for each member.
///
/// Versions up to 0.4.0 refuse any other line, but use only the first one with each name. A last
/// line therefore repeats a name, with the checksum of the others in place of a host:
///
///     m1=http://crc32c-0a1b2c3d.checksum.invalid:1
///
/// Either of its two markers shows that it is present, so one flipped bit cannot hide it.
final class MemberListCodec {
    private static final String BEFORE = "=http://crc32c-";
    private static final String AFTER = ".checksum.invalid:1\n";

    private MemberListCodec() {}

    static byte[] encode(List<String> members) {
        String text = members.stream().map(line -> line + "\n").collect(Collectors.joining());
        if (!members.isEmpty()) {
            String first = members.getFirst();
            int crc = Hashing.crc32c().hashString(text, StandardCharsets.UTF_8).asInt();
            String name = first.substring(0, Math.max(0, first.indexOf('=')));
            text += name + BEFORE + "%08x".formatted(crc) + AFTER;
        }
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /// Returns the members in a file, which may have no checksum.
    ///
    /// @throws IOException if the file is damaged
    static List<String> decode(Path file, byte[] content) throws IOException {
        String text = new String(content, StandardCharsets.UTF_8);
        if (!text.contains(BEFORE) && !text.endsWith(AFTER)) {
            return TextFiles.decode(content, StandardCharsets.UTF_8).lines().toList();
        }
        List<String> lines = text.lines().toList();
        List<String> members = lines.subList(0, lines.size() - 1);
        if (!Arrays.equals(content, encode(members))) {
            throw DamagedFile.mismatch(file);
        }
        return members;
    }
}
