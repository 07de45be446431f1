package io.lattice.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.peer.EtcdVariant;
import io.lattice.proto.peer.ProbeReply;
import io.lattice.raft.member.EtcdLogs;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.backup.EtcdConversion.Converted;
import io.lattice.statemachine.backup.EtcdOrigin;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Members with the same data and different variants take steps in a random order, and crash.
class VariantExchangeTest {
    private static final EtcdOrigin DATA =
            new EtcdOrigin(1, new LogPosition(2, 9), "0123456789abcdef");

    @ParameterizedTest
    @CsvSource({"2,2", "3,2", "3,3", "4,3", "4,4", "5,3", "5,5"})
    void aMajorityEndsWithOneVariant(int voters, int running) {
        Random random = new Random(voters);
        for (int round = 0; round < 100; round++) {
            int[] variants = random.ints(running, 0, running).toArray();
            VariantExchange[] members = new VariantExchange[running];
            Arrays.setAll(members, member -> start(voters, variants[member]));
            Map<Integer, String> finished = new HashMap<>();

            for (int step = 0; step < 300; step++) {
                int member = random.nextInt(running);
                if (step < 60 && random.nextInt(6) == 0) {
                    members[member] = start(voters, variants[member]);
                } else if (!finished.containsKey(member)) {
                    List<ProbeReply> others =
                            IntStream.range(0, running)
                                    .filter(it -> it != member)
                                    .mapToObj(it -> reply(members[it], finished.get(it)))
                                    .toList();
                    members[member]
                            .step(others)
                            .ifPresent(it -> finished.put(member, it.origin().name()));
                }
            }

            assertThat(finished).as("round %d", round).hasSizeGreaterThan(voters / 2);
            assertThat(Set.copyOf(finished.values())).as("round %d", round).hasSize(1);
        }
    }

    private static VariantExchange start(int voters, int number) {
        EtcdVariant variant = EtcdVariant.newBuilder().addLeaseTtls(number).build();
        return new VariantExchange(
                EtcdLogs.endingAt(DATA.end(), 0, LongStream.range(0, voters).boxed().toList()),
                new Converted(DATA.with(variant), variant));
    }

    private static ProbeReply reply(VariantExchange member, @Nullable String finished) {
        ProbeReply.Builder reply = ProbeReply.newBuilder();
        return (finished == null ? reply.setEtcdLog(member.summary()) : reply.setRestored(finished))
                .build();
    }
}
