package io.lattice.statemachine.raft;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import io.lattice.statemachine.storage.DamagedFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/// Encodes a configuration entry for a file, with a checksum that earlier versions read past.
///
/// The file is the entry's protobuf message behind two more values of its field `term`: the checksum, and the true
/// term, which the message omits if it is 0. A parser keeps a field's last value. It would keep an unknown field too, so
/// an earlier version could send that checksum on with a changed entry.
final class ConfigurationCodec {
    private ConfigurationCodec() {}

    static byte[] encode(LogEntryProto entry) throws IOException {
        byte[] message = entry.toByteArray();
        CRC32C crc = new CRC32C();
        crc.update(message);
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        // The top bit gives the varint its greatest length, so no flipped bit can join it to the
        // next field.
        out.writeUInt64(LogEntryProto.TERM_FIELD_NUMBER, Long.MIN_VALUE | crc.getValue());
        out.writeUInt64(LogEntryProto.TERM_FIELD_NUMBER, entry.getTerm());
        out.writeRawBytes(message);
        out.flush();
        return bytes.toByteArray();
    }

    /// Decodes a file. One without a checksum must be exactly what an earlier version writes for its entry.
    ///
    /// @throws IOException if the file is damaged
    static LogEntryProto decode(Path file, byte[] content) throws IOException {
        LogEntryProto entry;
        try {
            entry = LogEntryProto.parseFrom(content);
        } catch (InvalidProtocolBufferException e) {
            throw DamagedFile.refusal(file, "it can't be parsed (%s)".formatted(e.getMessage()));
        }
        boolean unchecked =
                entry.hasConfigurationEntry()
                        && entry.getUnknownFields().asMap().isEmpty()
                        && Arrays.equals(content, entry.toByteArray());
        if (!unchecked && !Arrays.equals(content, encode(entry))) {
            throw DamagedFile.mismatch(file);
        }
        return entry;
    }
}
