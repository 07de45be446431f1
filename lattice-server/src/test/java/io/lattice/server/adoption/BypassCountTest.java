package io.lattice.server.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.store.DirectClients;
import io.lattice.statemachine.Seeds;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Clients call etcd's members directly, and members restart, at random. The verdict allows a switch only after a
/// quiet time that was seen without a gap.
@Tag(Seeds.MODEL)
class BypassCountTest implements BypassCount.Pages {
    private static final int QUIET_SECONDS = 10;
    private static final int PAUSE_SECONDS_MAX = 5;

    private final ModelEtcd etcd = new ModelEtcd();
    private List<URI> members =
            IntStream.range(0, ModelEtcd.MEMBERS)
                    .mapToObj(id -> URI.create("http://etcd" + id + ".test"))
                    .toList();
    private final long[] calls = new long[ModelEtcd.MEMBERS];
    private int streaming = -1;
    private int renewing = -1;
    private int restarted = -1;

    static LongStream seeds() {
        return Seeds.ofModel(30);
    }

    @Override
    public List<URI> urls() {
        return members;
    }

    @Override
    public boolean mayHaveV2Keys(SourceMember member) {
        return false;
    }

    /// The first member has the adoption's own watch. A relayed keepalive is on one page only.
    @Override
    public EtcdCounters read(URI member) throws IOException {
        int id = members.indexOf(member);
        if (id == restarted) {
            calls[id] = 0;
            throw new IOException("the member is down");
        }
        long streams = IntStream.of(0, streaming, renewing).filter(other -> other == id).count();
        renewing = renewing == id ? -1 : renewing;
        return new EtcdCounters(
                Integer.toHexString(id),
                Map.of("calls", calls[id]),
                Map.of("Watch", streams),
                true,
                0);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aSwitchIsSafeOnlyAfterAQuietTime(long seed) throws InterruptedException {
        SplittableRandom random = new SplittableRandom(seed);
        BypassCount count = new BypassCount(etcd.connect(), this);
        long now = 1_000;
        DirectClients found = count.check(DirectClients.getDefaultInstance(), now);
        long quietSince = now;
        for (int check = 0; check < 200; check++) {
            now += random.nextInt(PAUSE_SECONDS_MAX + 1);
            boolean afterGap = restarted >= 0;
            int member = random.nextInt(members.size());
            int event = random.nextInt(20);
            calls[member] += event == 0 ? 1 : 0;
            streaming = event == 1 ? member : -1;
            restarted = event == 2 ? member : -1;
            renewing = event > 15 ? member : -1;
            if (event <= 2 || afterGap) {
                quietSince = now;
            }

            found = count.check(found, now);

            assertThat(AdoptionVerdict.bypass(found, now).isEmpty())
                    .as("safe by %s", found)
                    .isEqualTo(now - quietSince >= QUIET_SECONDS);
            assertThat(AdoptionVerdict.bypass(found, now + 60)).as("an old check").isNotEmpty();
        }
    }

    @Test
    void aMemberWithoutAnEndpointIsNamed() throws InterruptedException {
        members = members.subList(0, 2);
        BypassCount count = new BypassCount(etcd.connect(), this);

        DirectClients found = count.check(DirectClients.getDefaultInstance(), 1);

        assertThat(AdoptionVerdict.bypass(found, 1)).contains("no metrics for etcd's member 2");
    }
}
