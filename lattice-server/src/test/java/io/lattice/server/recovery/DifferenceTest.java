package io.lattice.server.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Range;
import io.lattice.proto.recovery.Fingerprint;
import io.lattice.proto.recovery.GroupCopy;
import io.lattice.proto.recovery.TenantData;
import io.lattice.proto.store.BackupMark;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// The comparisons for which a real cluster would need a long history, or another version.
class DifferenceTest {
    /// Returns a tenant with one revision for each letter, from revision 2 on.
    private static TenantData.Builder history(String changes) {
        TenantData.Builder tenant =
                TenantData.newBuilder().setRevision(1L + changes.length()).setUsersHash(0);
        for (int i = 0; i < changes.length(); i++) {
            tenant.putFingerprints(
                    2L + i,
                    Fingerprint.newBuilder().setChanges(changes.charAt(i)).setSecond(100).build());
        }
        return tenant;
    }

    private static DataCopy copy(
            String name, long term, boolean serves, TenantData.Builder tenant) {
        GroupCopy data =
                GroupCopy.newBuilder()
                        .setLogId(7)
                        .setTerm(term)
                        .setIndex(tenant.getRevision())
                        .putTenants("t", tenant.build())
                        .build();
        return new DataCopy(name, name.equals("backup"), data, data, serves);
    }

    @Test
    void aHigherRevisionAndALaterTermProveNothing() {
        DataCopy survivor = copy("n3", 2, false, history("abcd"));
        DataCopy images = copy("n1", 3, true, history("abxyz"));

        assertThat(Difference.of(survivor, images).lacking())
                .isEqualTo(Map.of("t", Range.closed(4L, 5L)));
        assertThat(images.contains(survivor)).isFalse();
        assertThat(survivor.contains(images)).isFalse();
    }

    @Test
    void theSameChangeInAnotherSecondIsAnotherWrite() {
        TenantData.Builder later =
                history("ab")
                        .putFingerprints(
                                3, Fingerprint.newBuilder().setChanges('b').setSecond(160).build());

        assertThat(
                        Difference.of(
                                        copy("n1", 2, false, history("ab")),
                                        copy("n2", 2, false, later))
                                .lacking())
                .isEqualTo(Map.of("t", Range.singleton(3L)));
    }

    @Test
    void compactedRevisionsAreUncomparedUnlessBothCopiesHaveSavedThem() {
        TenantData.Builder lagging = history("ab");
        TenantData.Builder compacted = history("abcd").removeFingerprints(2).removeFingerprints(3);

        assertThat(
                        Difference.of(copy("n1", 2, false, lagging), copy("n2", 2, true, compacted))
                                .uncompared())
                .isEqualTo(Map.of("t", Range.closed(2L, 3L)));

        lagging.getBackupBuilder().setTimeline("one").setRevision(3);
        compacted.getBackupBuilder().setTimeline("one").setRevision(5);
        assertThat(copy("n2", 2, true, compacted).contains(copy("n1", 2, false, lagging))).isTrue();
    }

    @Test
    void aFormerLeadersUncommittedWriteIsNamedButDoesNotCount() {
        DataCopy former = copy("n1", 2, false, history("abc").setUncommittedRevisions(1));
        DataCopy leader = copy("n2", 3, true, history("abxy"));

        assertThat(Difference.of(former, leader).lacking())
                .isEqualTo(Map.of("t", Range.singleton(4L)));
        assertThat(leader.contains(former)).isTrue();
        assertThat(leader.contains(copy("n1", 2, false, history("abc")))).isFalse();
    }

    @Test
    void aServingMemberOfAnOlderVersionIsContainedInItsLeader() {
        TenantData.Builder older = TenantData.newBuilder().setRevision(3);
        DataCopy leader = copy("n1", 2, true, history("abc"));

        assertThat(leader.contains(copy("n2", 2, true, older))).isTrue();
        assertThat(leader.contains(copy("n2", 2, false, older))).isFalse();
    }

    @Test
    void otherUsersAreADifference() {
        assertThat(
                        Difference.of(
                                        copy("n1", 2, false, history("a").setUsersHash(5)),
                                        copy("n2", 2, true, history("ab").setUsersHash(6)))
                                .users())
                .containsExactly("t");
    }

    @Test
    void theBackupOfACancelledAdoptionIsNoLoss() {
        DataCopy saved = copy("backup", 0, false, history("ab"));
        TenantData.Builder cancelled =
                history("")
                        .setBackup(
                                BackupMark.newBuilder()
                                        .setSource(BackupMark.Source.getDefaultInstance()));

        assertThat(copy("n1", 2, true, cancelled).contains(saved)).isTrue();
        assertThat(copy("n1", 2, true, history("")).contains(saved)).isFalse();
    }
}
