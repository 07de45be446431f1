package org.apache.ratis.server.impl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class VoteContextTest extends SteppedMember {
    @Test
    void aMemberVotesForACandidateThatItsConfigurationLacks() throws IOException {
        RaftGroupMemberId candidate =
                RaftGroupMemberId.valueOf(
                        RaftPeerId.valueOf("newcomer"), member.getMemberId().getGroupId());
        var request =
                ServerProtoUtils.toRequestVoteRequestProto(
                        candidate, member.getId(), 2, TermIndex.valueOf(1, 5), false);

        assertThat(member.requestVote(request).getServerReply().getSuccess()).isTrue();
    }
}
