package io.lattice.server.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.peer.CatalogCopy;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class CatalogHistoriesTest {
    private static final CatalogCopy HELD = copy("a", 8, Map.of("a", 7L));

    private static CatalogCopy copy(String life, long revision, Map<String, Long> changes) {
        CatalogCopy.Builder copy = CatalogCopy.newBuilder().setRevision(revision);
        copy.getLifeBuilder().setId(life).setSealed(true);
        copy.getHistoryBuilder().putAllChanges(changes);
        if (!changes.isEmpty()) {
            copy.addDocumentsBuilder().setKey(new TreeMap<>(changes).toString());
        }
        return copy.build();
    }

    @Test
    void aCatalogWithAllChangesOfACopyReplacesIt() {
        assertThat(
                        List.of(
                                copy("a", 9, Map.of("a", 8L)),
                                copy("b", 1_000_008, Map.of("a", 7L)),
                                copy("b", 2, Map.of("a", 7L, "b", 1L))))
                .allMatch(next -> CatalogHistories.continues(next, HELD));
    }

    @Test
    void anEmptyOlderOrForeignCatalogDoesNot() {
        assertThat(
                        List.of(
                                copy("b", 1, Map.of()),
                                copy("a", 7, Map.of("a", 6L)),
                                copy("b", 8, Map.of("a", 6L, "b", 1L)),
                                copy("b", 1_000_007, Map.of("a", 6L)),
                                copy("b", 100, Map.of("b", 99L))))
                .noneMatch(next -> CatalogHistories.continues(next, HELD));
    }

    @Test
    void theCopyOfAnOlderVersionIsComparedByItsRevision() {
        CatalogCopy old = HELD.toBuilder().clearLife().clearHistory().build();

        assertThat(CatalogHistories.continues(copy("b", 9, Map.of("", 7L, "b", 1L)), old)).isTrue();
        assertThat(CatalogHistories.continues(copy("b", 9, Map.of("", 6L, "b", 2L)), old))
                .isFalse();
    }

    @Test
    void aCopySupersedesOnlyItsOwnPast() {
        assertThat(List.of(copy("b", 1, Map.of()), copy("b", 7, Map.of("a", 5L, "restore", 1L))))
                .allMatch(catalog -> CatalogHistories.supersedes(HELD, catalog));
        assertThat(
                        List.of(
                                copy("b", 9, Map.of("restore", 1L)),
                                copy("b", 7, Map.of("a", 5L, "b", 1L))))
                .noneMatch(catalog -> CatalogHistories.supersedes(HELD, catalog));
    }
}
