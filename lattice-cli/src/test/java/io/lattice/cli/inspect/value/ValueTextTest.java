package io.lattice.cli.inspect.value;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.lattice.proto.console.VersionView;
import io.lattice.proto.console.VersionsQuery;
import io.lattice.proto.inspect.KeyVersion;
import io.lattice.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class ValueTextTest {
    private static VersionView view(String key, ByteString value, boolean reveal) {
        KeyVersion version =
                KeyVersion.newBuilder().setKv(KeyValue.newBuilder().setValue(value)).build();
        VersionsQuery query =
                VersionsQuery.newBuilder().setKey(utf8(key)).setReveal(reveal).build();
        return ValueText.of(query, version).build();
    }

    private static VersionView view(ByteString value) {
        return view("key", value, false);
    }

    private static ByteString utf8(String text) {
        return ByteString.copyFromUtf8(text);
    }

    private static ByteString field(int number, ByteString... parts) {
        UnknownFieldSet.Field value =
                UnknownFieldSet.Field.newBuilder()
                        .addLengthDelimited(ByteString.copyFrom(List.of(parts)))
                        .build();
        return UnknownFieldSet.newBuilder().addField(number, value).build().toByteString();
    }

    private static ByteString object(String kind, ByteString... fields) {
        return utf8("k8s\0")
                .concat(field(1, field(1, utf8("v1")), field(2, utf8(kind))))
                .concat(field(2, fields));
    }

    @Test
    void aKubernetesObjectHasNamesWhereTheyAreKnown() {
        ByteString metadata =
                field(
                        1,
                        field(1, utf8("web")),
                        field(2),
                        field(8, ByteString.fromHex("083c")),
                        field(11, field(1, utf8("app")), field(2, utf8("shop"))));
        ByteString spec =
                field(2, field(2, field(1, utf8("nginx")), field(900, field(1, utf8("new")))));

        VersionView view = view(object("Pod", metadata, spec));

        assertThat(view.getKind()).isEqualTo("v1 Pod");
        assertThat(view.getText())
                .isEqualTo(
                        """
                        apiVersion: v1
                        kind: Pod
                        metadata:
                          creationTimestamp: "1970-01-01T00:01:00Z"
                          labels:
                            app: shop
                          name: web
                        spec:
                          containers:
                          - field 900:
                              field 1: new
                            name: nginx
                        """);
    }

    @Test
    void aSecretIsHiddenByItsKindOrItsKeyUntilItIsAskedFor() {
        ByteString secret =
                object("Secret", field(2, field(1, utf8("password")), field(2, utf8("hunter2"))));
        ByteString json =
                utf8("{\"apiVersion\": \"v1\", \"kind\": \"Secret\", \"data\": \"hunter2\"}");

        for (VersionView view :
                List.of(
                        view(secret),
                        view(json),
                        view("/registry/secrets/a/b", utf8("hunter2"), false))) {
            assertThat(view.getFormat()).isEqualTo(VersionView.Format.HIDDEN);
            assertThat(view.toString()).doesNotContain("hunter2");
        }
        assertThat(view("key", secret, true).getText())
                .contains("password: aHVudGVyMg== # hunter2");
    }

    @Test
    void jsonIsIndentedAndKeepsItsNumbers() {
        assertThat(view(utf8("{\"id\":7587890123456789012,\"a\":null}")).getText())
                .isEqualTo("{\n  \"id\": 7587890123456789012,\n  \"a\": null\n}");
        assertThat(view(utf8("{not json}")).getFormat()).isEqualTo(VersionView.Format.TEXT);
        assertThat(view(utf8("[".repeat(50_000) + "]".repeat(50_000))).getFormat())
                .isEqualTo(VersionView.Format.TEXT);
    }

    @Test
    void textThatAFieldWouldAlterIsNotEditable() {
        assertThat(view(utf8("a\n\tb")).getEditable()).isTrue();
        assertThat(view(utf8("\ufeffa\u200c\u200d\r\nb")).getEditable()).isTrue();
        assertThat(view(utf8("a\r\nb\n")).getUneditableReason()).contains("CRLF");
        assertThat(view(utf8("a\0")).getUneditableReason()).contains("control characters");
        assertThat(view(ByteString.fromHex("61ff")).getEditable()).isFalse();
    }

    @Test
    void damagedObjectsGiveBoundedTextWithoutControlCharacters() {
        Random random = new Random(1);
        ByteString nested = utf8("\u001b[2J");
        for (int depth = 0; depth < 300; depth++) {
            nested = field(1 + random.nextInt(12), nested);
        }
        byte[] whole =
                object(
                                "Pod",
                                field(1, field(8, ByteString.fromHex("08ffffffffffffffff7f"))),
                                nested)
                        .toByteArray();

        for (int round = 0; round < 500; round++) {
            byte[] damaged = whole.clone();
            damaged[random.nextInt(120)] = (byte) random.nextInt();
            assertThat(view(ByteString.copyFrom(damaged)).getText())
                    .doesNotContainPattern("[\\p{Cc}&&[^\n\t]]");
        }
        assertThat(view(utf8("x".repeat(1 << 20))).getText()).hasSize(ValueText.CHARS_MAX);
    }

    @Test
    void aDiffShowsTheChangedLinesUnlessThereAreTooMany() {
        assertThat(LineDiff.of("a\nb\nc", "a\nx\nc"))
                .containsExactly("@@ -1,3 +1,3 @@", " a", "-b", "+x", " c");
        assertThat(LineDiff.of("a\n".repeat(50_000), "b\n".repeat(50_000)))
                .contains("-a", "+b")
                .anyMatch(line -> line.contains("too much"));
    }

    private static String diff(ByteString before, ByteString after) {
        return String.join("\n", ValueText.diff(before, after, false));
    }

    @Test
    void changesBeyondTheShownTextAppearInTheDiff() {
        String middle = ",{\"id\":1}".repeat(30_000);
        ByteString bytes = ByteString.fromHex("ff".repeat(20_000));

        assertThat(diff(utf8("[1" + middle + ",true]"), utf8("[2" + middle + ",false]")))
                .contains("+  2,", "+  false");
        assertThat(diff(bytes.concat(utf8("A")), bytes.concat(utf8("B"))))
                .contains("-004e20  41", "+004e20  42");
    }

    @Test
    void onlyEqualBytesAreTheSame() {
        assertThat(diff(utf8("[1]"), utf8("[1]"))).contains("the same");
        assertThat(diff(utf8("[1]"), utf8("[ 1]"))).contains("the bytes differ");
        assertThat(diff(utf8("\r"), utf8("\\r"))).contains("the bytes differ");
        assertThat(diff(utf8("{\"a\":1,\"a\":3}"), utf8("{\"a\":2,\"a\":3}")))
                .contains("+  \"a\": 2");
    }

    @Test
    void managedFieldsAreFoldedUnlessNothingElseHasChanged() {
        String custom =
                "{'apiVersion':'a/v1','kind':'A','metadata':{'uid':'u','managedFields':[{'manager':'helm'}]}}"
                        .replace('\'', '"');

        assertThat(view(utf8(custom)).getText()).contains("uid: u").doesNotContain("helm");
        assertThat(diff(utf8(custom), utf8(custom.replace("helm", "flux"))))
                .contains("+  - manager: flux");
    }

    @Test
    void privateKeysAndLargeOrDamagedSecretsAreHidden() {
        String pem = "-----BEGIN EC PRIVATE KEY-----";
        List<ByteString> secrets = new ArrayList<>();
        secrets.add(utf8("{\"key\":\"" + pem + "\"}"));
        for (String shift : List.of("", " ", "  ")) {
            secrets.add(utf8(Base64.getEncoder().encodeToString(utf8(shift + pem).toByteArray())));
        }
        secrets.add(utf8("{\"apiVersion\":\"v1\",\"kind\":\"Secret\"" + " ".repeat(300_000) + "}"));
        secrets.add(object("Secret", ByteString.fromHex("ff")));

        assertThat(secrets).allMatch(value -> view(value).getFormat() == VersionView.Format.HIDDEN);
        assertThat(view(utf8("-----BEGIN CERTIFICATE-----")).getText()).isNotEmpty();
    }
}
