package io.lattice.it.broken;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// The product still has what `scripts/broken-builds` changes in it.
class DefectTest {
    @ParameterizedTest
    @EnumSource(Defect.class)
    void itsClassesHaveTheCallsThatGoElsewhere(Defect defect) throws IOException {
        for (Detour detour : defect.detours()) {
            String file = "/" + detour.classFile();
            try (InputStream content =
                    Objects.requireNonNull(DefectTest.class.getResourceAsStream(file), file)) {
                byte[] original = content.readAllBytes();

                assertThat(detour.insert(defect, original)).isNotEqualTo(original);
            }
        }
    }
}
