package io.lattice.gateway.audit;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Formats a request for the audit log. Only fields on an allowlist of names are included, such as
/// keys, lease IDs and user names. A field that is added to the API later therefore cannot leak a
/// value or a password.
public final class AuditedFields {
    private static final Set<String> SHOWN =
            Set.of(
                    "key",
                    "range_end",
                    "prefix",
                    "lease",
                    "revision",
                    "ID",
                    "TTL",
                    "name",
                    "user",
                    "role",
                    "permType",
                    "targetID",
                    "memberID",
                    "peerURLs",
                    "action",
                    "alarm",
                    "watch_id",
                    "start_revision",
                    "tenant",
                    "source",
                    "bump",
                    "group",
                    "to",
                    "lattice.admin.v1.AddNodeRequest.id",
                    "lattice.admin.v1.RemoveNodeRequest.id",
                    "nodes",
                    "raft_address",
                    "active",
                    "certificates",
                    "revoke",
                    "client",
                    "blocked",
                    "requests_per_second",
                    "bytes_per_second",
                    "lattice.admin.v1.RestrictClientRequest.seconds",
                    "server_names");
    private static final int FIELDS_MAX = 32;
    private static final int DEPTH_MAX = 4;
    private static final int KEY_BYTES_MAX = 256;

    private final StringBuilder text = new StringBuilder();
    private int fields;

    private AuditedFields() {}

    /// Returns the allowed fields of a request in the form `key=… range_end=…`. The fields of each
    /// operation in a txn follow the operation's name.
    public static String of(Message request) {
        AuditedFields audited = new AuditedFields();
        audited.add(request, 0);
        return audited.text.toString();
    }

    private void add(Message message, int depth) {
        for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
            List<?> values =
                    field.getValue() instanceof List<?> list ? list : List.of(field.getValue());
            for (Object value : values) {
                if (fields >= FIELDS_MAX || depth > DEPTH_MAX) {
                    append("…");
                    fields = FIELDS_MAX;
                    return;
                }
                if (value instanceof Message part) {
                    boolean named = field.getKey().getContainingOneof() != null;
                    if (named) {
                        append(field.getKey().getName());
                    }
                    int before = fields;
                    add(part, depth + 1);
                    if (named && fields == before) {
                        // A name alone counts too, or many of them would make the line unbounded.
                        fields++;
                    }
                } else if (SHOWN.contains(field.getKey().getName())
                        || SHOWN.contains(field.getKey().getFullName())) {
                    fields++;
                    append(field.getKey().getName() + "=" + shown(value));
                }
            }
        }
    }

    private void append(String word) {
        if (!text.isEmpty()) {
            text.append(' ');
        }
        text.append(word);
    }

    private static String shown(Object value) {
        return switch (value) {
            case ByteString bytes -> key(bytes);
            case String text -> key(ByteString.copyFromUtf8(text));
            default -> value.toString();
        };
    }

    /// Formats a key as text if it is printable UTF-8, and in hexadecimal otherwise.
    private static String key(ByteString key) {
        ByteString start = key.substring(0, Math.min(key.size(), KEY_BYTES_MAX));
        String end = key.size() > KEY_BYTES_MAX ? "…" : "";
        try {
            String text =
                    StandardCharsets.UTF_8
                            .newDecoder()
                            .decode(ByteBuffer.wrap(start.toByteArray()))
                            .toString();
            if (text.codePoints().noneMatch(VisibleText::isHidden)) {
                return quoted(text + end);
            }
        } catch (CharacterCodingException e) {
            // Not text: shown by its bytes below.
            return hex(start) + end;
        }
        return hex(start) + end;
    }

    /// Quotes a text that could otherwise pose as further fields.
    private static String quoted(String text) {
        boolean plain = text.codePoints().noneMatch(c -> c == '"' || Character.isSpaceChar(c));
        return plain ? text : '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }

    private static String hex(ByteString bytes) {
        return "0x" + HexFormat.of().formatHex(bytes.toByteArray());
    }
}
