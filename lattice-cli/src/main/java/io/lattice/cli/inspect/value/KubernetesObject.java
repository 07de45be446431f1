package io.lattice.cli.inspect.value;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// An object as Kubernetes' API server has stored it, in protobuf or in JSON.
///
/// @param type the API version and the kind
record KubernetesObject(String type, YamlNode.Mapping fields) {
    private static final Logger LOG = LoggerFactory.getLogger(KubernetesObject.class);

    static final ByteString MAGIC = ByteString.copyFromUtf8("k8s\0");

    /// Returns the object in a protobuf value, or null if there is none.
    static @Nullable KubernetesObject ofProtobuf(ByteString value) {
        if (!value.startsWith(MAGIC)) {
            return null;
        }
        try {
            WireMessage envelope = new WireMessage(value.substring(MAGIC.size()));
            WireMessage type = new WireMessage(envelope.takeBytes(1));
            String apiVersion = type.takeBytes(1).toStringUtf8();
            String kind = type.takeBytes(2).toStringUtf8();
            YamlNode.Mapping fields =
                    KubernetesDecoder.decode(apiVersion + "." + kind, envelope.takeBytes(2));
            fields.entries().put("apiVersion", new YamlNode.Text(apiVersion));
            fields.entries().put("kind", new YamlNode.Text(kind));
            return new KubernetesObject(apiVersion + " " + kind, fields);
        } catch (IOException e) {
            LOG.trace("a value only begins like a Kubernetes object", e);
            return null;
        }
    }

    /// Returns the object in a JSON value, or null if there is none. The API server gives each
    /// object a UID, which tells it from a manifest that somebody else has stored.
    static @Nullable KubernetesObject ofJson(JsonLayout json) {
        if (!json.type().isEmpty()
                && json.toYaml() instanceof YamlNode.Mapping fields
                && fields.entries().get("metadata") instanceof YamlNode.Mapping(var metadata)
                && metadata.containsKey("uid")) {
            return new KubernetesObject(json.type(), fields);
        }
        return null;
    }

    /// Returns the fields with a comment in the place of `metadata.managedFields`.
    YamlNode.Mapping folded() {
        if (!(fields.entries().get("metadata") instanceof YamlNode.Mapping(var metadata))) {
            return fields;
        }
        SortedMap<String, YamlNode> shorter = new TreeMap<>(metadata);
        shorter.replace("managedFields", new YamlNode.Folded("folded"));
        SortedMap<String, YamlNode> object = new TreeMap<>(fields.entries());
        object.put("metadata", new YamlNode.Mapping(shorter));
        return new YamlNode.Mapping(object);
    }
}
