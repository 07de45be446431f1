package io.lattice.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.google.protobuf.ByteString;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.document.ManifestFiles;
import java.util.Map;

/// Any documents of a control plane are good, and read the same from their own file, or refused with all that is wrong. The input
/// is a group and, behind a zero byte, a tenant.
class ManifestFuzzTest {
    @FuzzTest
    void anyDocuments(byte[] data) {
        ByteString bytes = ByteString.copyFrom(data);
        int end = 0;
        while (end < data.length && data[end] != 0) {
            end++;
        }
        ByteString group = bytes.substring(0, end);
        ByteString tenant = bytes.substring(Math.min(end + 1, data.length));
        Map<String, ByteString> values =
                Map.of(
                        ManifestDocuments.PREFIX + "groups/g1",
                        group,
                        ManifestDocuments.PREFIX + "tenants/acme",
                        tenant);

        switch (ManifestDocuments.parse(values)) {
            case ManifestDocuments.Outcome.Refused(var problems) ->
                    assertThat(problems).isNotEmpty();
            case ManifestDocuments.Outcome.Good(var documents) ->
                    assertThat(read(documents.file()))
                            .isEqualTo(new ManifestDocuments.Outcome.Good(documents));
        }
        var _ = read(group.toStringUtf8());
    }

    private static ManifestDocuments.Outcome read(String json) {
        ManifestFiles files = new ManifestFiles();
        files.add("file", json);
        return files.alone();
    }
}
