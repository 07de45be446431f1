package io.lattice.gateway.json;

import com.google.common.io.BaseEncoding;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.util.JsonFormat;
import java.io.FilterReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/// Reads a request from JSON in one pass and in bounded memory. Protobuf's own parser first builds a
/// tree of the whole text, unknown fields included, which takes up to fifty times the text's size.
///
/// As in etcd, unknown fields are skipped and a field that is given twice is refused.
final class JsonRequestParser {
    /// Converts numbers, booleans and enums, which have several spellings each.
    private static final JsonFormat.Parser SCALARS = JsonFormat.parser().ignoringUnknownFields();

    private static final int SCALAR_CHARS_MAX = 128;

    /// A nested txn takes three levels.
    private static final int NESTING_MAX = 900;

    /// One message or list element is allowed for this many characters of the limit.
    private static final int CHARS_PER_ELEMENT = 16;

    /// Limits the elements however high the limit on characters is.
    private static final int ELEMENTS_MAX = 1 << 19;

    private final int charsMax;
    private final BoundedText text;
    private final JsonReader in;
    private long keptChars;
    private int elements;

    private JsonRequestParser(ByteString json, int charsMax) {
        this.charsMax = charsMax;
        this.text = new BoundedText(json);
        this.in = new JsonReader(text);
        in.setStrictness(Strictness.LENIENT);
        in.setNestingLimit(NESTING_MAX);
    }

    /// Parses a message of the prototype's type.
    ///
    /// @param charsMax limit on the characters of all values of known fields
    /// @throws JsonTooLargeException if the request is above the limit
    /// @throws InvalidProtocolBufferException if the text is not JSON or does not fit the message
    static Message parse(ByteString json, Message prototype, int charsMax)
            throws InvalidProtocolBufferException {
        try {
            return new JsonRequestParser(json, charsMax).message(prototype.newBuilderForType());
        } catch (InvalidProtocolBufferException e) {
            throw e;
        } catch (IOException e) {
            throw new InvalidProtocolBufferException(e);
        }
    }

    private Message message(Message.Builder message) throws IOException {
        Descriptor type = message.getDescriptorForType();
        expect(JsonToken.BEGIN_OBJECT, "an object for " + type.getName());
        BitSet seen = new BitSet();
        in.beginObject();
        while (in.hasNext()) {
            String name = text.bounded(charsMax, in::nextName);
            FieldDescriptor field = field(type, name);
            if (field != null && seen.get(field.getIndex())) {
                throw new InvalidProtocolBufferException("duplicate field \"" + name + "\"");
            }
            if (field != null) {
                seen.set(field.getIndex());
            }
            if (field == null || in.peek() == JsonToken.NULL) {
                in.skipValue();
            } else if (field.isRepeated()) {
                list(message, field);
            } else {
                value(message, field);
            }
        }
        in.endObject();
        return message.build();
    }

    private static @Nullable FieldDescriptor field(Descriptor message, String name) {
        for (FieldDescriptor field : message.getFields()) {
            if (field.getName().equals(name) || field.getJsonName().equals(name)) {
                return field;
            }
        }
        return null;
    }

    private void list(Message.Builder message, FieldDescriptor field) throws IOException {
        expect(JsonToken.BEGIN_ARRAY, "an array for " + field.getName());
        in.beginArray();
        while (in.hasNext()) {
            value(message, field);
        }
        in.endArray();
    }

    /// Sets a field, or adds an element to a repeated one.
    private void value(Message.Builder message, FieldDescriptor field) throws IOException {
        FieldDescriptor.JavaType type = field.getJavaType();
        if (field.isRepeated() || type == FieldDescriptor.JavaType.MESSAGE) {
            countElement();
        }
        if (field.getContainingOneof() != null && message.hasOneof(field.getContainingOneof())) {
            throw new InvalidProtocolBufferException(
                    "oneof " + field.getContainingOneof().getFullName() + " is already set");
        }
        Object value =
                switch (type) {
                    case MESSAGE -> message(message.newBuilderForField(field));
                    case STRING -> primitive(field);
                    case BYTE_STRING -> bytes(field);
                    case INT, LONG, FLOAT, DOUBLE, BOOLEAN, ENUM -> scalar(message, field);
                };
        if (value != null && field.isRepeated()) {
            message.addRepeatedField(field, value);
        } else if (value != null) {
            message.setField(field, value);
        }
    }

    private void countElement() throws JsonTooLargeException {
        int elementsMax = Math.min(charsMax / CHARS_PER_ELEMENT, ELEMENTS_MAX);
        if (++elements > elementsMax) {
            throw new JsonTooLargeException(elementsMax, "elements");
        }
    }

    private ByteString bytes(FieldDescriptor field) throws IOException {
        String encoded = primitive(field);
        boolean forUrls = encoded.indexOf('-') >= 0 || encoded.indexOf('_') >= 0;
        try {
            return UnsafeByteOperations.unsafeWrap(
                    (forUrls ? BaseEncoding.base64Url() : BaseEncoding.base64()).decode(encoded));
        } catch (IllegalArgumentException e) {
            throw new InvalidProtocolBufferException("invalid base64 in " + field.getName(), e);
        }
    }

    /// Returns null for the name of an enum value that is not known.
    private @Nullable Object scalar(Message.Builder message, FieldDescriptor field)
            throws IOException {
        String given = primitive(field);
        if (given.length() > SCALAR_CHARS_MAX) {
            throw new InvalidProtocolBufferException("invalid value for " + field.getName());
        }
        JsonElement value = new JsonPrimitive(given);
        if (field.isRepeated()) {
            JsonArray list = new JsonArray();
            list.add(value);
            value = list;
        }
        JsonObject alone = new JsonObject();
        alone.add(field.getName(), value);
        Message.Builder parsed = message.getDefaultInstanceForType().newBuilderForType();
        SCALARS.merge(alone.toString(), parsed);
        if (field.isRepeated()) {
            return parsed.getRepeatedFieldCount(field) == 0
                    ? null
                    : parsed.getRepeatedField(field, 0);
        }
        return parsed.hasField(field) ? parsed.getField(field) : null;
    }

    private String primitive(FieldDescriptor field) throws IOException {
        JsonToken token = in.peek();
        if (token == JsonToken.BOOLEAN) {
            return Boolean.toString(in.nextBoolean());
        }
        if (token != JsonToken.NUMBER) {
            expect(JsonToken.STRING, "a single value for " + field.getName());
        }
        String value = text.bounded(charsMax - keptChars, in::nextString);
        keptChars += value.length();
        if (keptChars > charsMax) {
            throw new JsonTooLargeException(charsMax, "characters");
        }
        return value;
    }

    private void expect(JsonToken token, String what) throws IOException {
        if (in.peek() != token) {
            throw new InvalidProtocolBufferException("expected " + what + ", but got " + in.peek());
        }
    }

    @FunctionalInterface
    private interface Token {
        String read() throws IOException;
    }

    /// The text of the request. Ends a token that is too long before the reader has buffered it.
    private final class BoundedText extends FilterReader {
        private long charsLeft = Long.MAX_VALUE;

        BoundedText(ByteString json) {
            super(new InputStreamReader(json.newInput(), StandardCharsets.UTF_8));
        }

        String bounded(long chars, Token token) throws IOException {
            charsLeft = chars;
            String value = token.read();
            charsLeft = Long.MAX_VALUE;
            return value;
        }

        @Override
        public int read(char[] buffer, int offset, int length) throws IOException {
            if (charsLeft < 0) {
                throw new JsonTooLargeException(charsMax, "characters");
            }
            int read = super.read(buffer, offset, length);
            charsLeft -= Math.max(0, read);
            return read;
        }
    }
}
