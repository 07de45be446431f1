package org.apache.ratis.server.impl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.util.List;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.server.impl.LeaderElection.Phase;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Tests leaders that are elected in the middle of a change of members.
@Timeout(120)
class MemberRolesTest extends SteppedMember {
    private List<RaftPeer> self;
    private List<RaftPeer> other;

    @BeforeEach
    void choosePeers() {
        self = List.of(member.getRaftConf().getPeer(member.getId()));
        other = member.getRaftConf().getOtherPeers(member.getId()).stream().limit(1).toList();
    }

    private void elect() throws IOException {
        election.initElection(Phase.ELECTION);
        election.changeToLeader();
    }

    private void leadUnder(RaftConfigurationImpl.Builder configuration) throws IOException {
        RaftConfigurationImpl first = configuration.setLogEntryIndex(0).build();
        member.getRaftLog().append(election.initElection(Phase.ELECTION).getTerm(), first);
        member.getState().setRaftConf(first);
        elect();
        await().forever().until(() -> member.getInfo().isLeaderReady());
    }

    @Test
    void aLeaderStartsUnderAnUncommittedPromotion() throws IOException {
        leadUnder(RaftConfigurationImpl.newBuilder().setConf(self, other));
        List<RaftPeer> both = List.of(self.getFirst(), other.getFirst());
        assertThat(MemberRoles.changeRole(member, member.getRaftConf(), both, List.of())).isTrue();
        follow(member.getInfo().getCurrentTerm() + 1);
        awaitCandidacy();

        synchronized (member) {
            elect();

            assertThat(member.getRole().getLeaderStateNonNull().getLogAppenders()).hasSize(1);
        }
    }

    @Test
    void aLeaderThatFinishedARemovalAddsTheMemberAgain() throws Exception {
        leadUnder(
                RaftConfigurationImpl.newBuilder()
                        .setOldConf(new PeerConfiguration(self, other))
                        .setConf(self, List.of()));

        var addition =
                new SetConfigurationRequest(
                        ClientId.randomId(),
                        member.getId(),
                        member.getMemberId().getGroupId(),
                        1,
                        self,
                        other);

        assertThat(MemberRoles.reconfigure(member, addition).get().isSuccess()).isTrue();
    }
}
