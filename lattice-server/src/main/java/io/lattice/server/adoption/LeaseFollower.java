package io.lattice.server.adoption;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import io.grpc.Deadline;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.etcdserverpb.LeaseTimeToLiveResponse;
import io.lattice.proto.history.KeyChange;
import io.lattice.statemachine.lease.LeaseReader;
import io.lattice.statemachine.mvcc.ReadView;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/// Keeps the copy's leases equal to etcd's. Grants and revocations make no events, so it polls. One thread uses it.
final class LeaseFollower {

    private static final int CALLS_IN_FLIGHT_MAX = 32;

    /// The limit on the new leases whose TTL one poll asks for.
    private static final int NEW_MAX = 1_000;

    /// How many known leases each poll asks for in turn, because an ID may have been granted again with another TTL.
    private static final int RECHECKED_MAX = 32;

    private static final int ENDED_MAX = 20_000;

    /// The pause between two polls grows with the list, which etcd has to sort.
    private static final Duration PAUSE = Duration.ofSeconds(5);

    private static final int LEASES_PER_PAUSE = 2_000;

    private final AdoptedTenant tenant;
    private final SourceMember member;
    private final CopyWriter writer;
    private final AdoptionResources resources;
    private final ArrayDeque<Long> unchecked = new ArrayDeque<>();
    private Deadline due = Blocking.deadline(Duration.ZERO);

    LeaseFollower(
            AdoptedTenant tenant,
            SourceMember member,
            CopyWriter writer,
            AdoptionResources resources) {
        this.tenant = tenant;
        this.member = member;
        this.writer = writer;
        this.resources = resources;
    }

    /// Adds the leases that some changes name, because a backup of those changes needs their TTLs. A known lease that
    /// has or may have lost all its keys is asked for again, because its ID may have been granted anew.
    void addNamedBy(List<KeyChange> changes) throws IOException, InterruptedException {
        List<Long> named =
                changes.stream().map(KeyChange::getLease).filter(id -> id != 0).distinct().toList();
        boolean deletes = changes.stream().anyMatch(KeyChange::getDeleted);
        copy(
                read(leases ->
                        named.stream()
                                .filter(id -> deletes || leases.allKeys(id, _ -> false))
                                .toList()));
    }

    boolean isDue() {
        return due.isExpired();
    }

    /// Compares the lists of leases, and passes the differences to the writer.
    void poll() throws IOException, InterruptedException {
        Set<Long> listed = member.leases();
        resources.requireRoomForLeases(tenant.keyspace(), listed.size());
        Set<Long> known = Set.copyOf(read(LeaseReader::ids));
        writer.endLeases(Sets.difference(known, listed).stream().limit(ENDED_MAX).toList());
        copy(Sets.difference(listed, known).stream().limit(NEW_MAX).toList());
        if (unchecked.isEmpty()) {
            unchecked.addAll(Sets.intersection(known, listed));
        }
        List<Long> rechecked = new ArrayList<>();
        while (rechecked.size() < RECHECKED_MAX && !unchecked.isEmpty()) {
            rechecked.add(unchecked.remove());
        }
        copy(rechecked);
        boolean behind = Sets.difference(listed, known).size() > NEW_MAX;
        due =
                Blocking.deadline(
                        PAUSE.multipliedBy(behind ? 1 : 1 + listed.size() / LEASES_PER_PAUSE));
    }

    /// Gives the copy exactly the leases of a fenced etcd. The copy must have all of etcd's changes.
    void complete(Deadline deadline) throws IOException, InterruptedException {
        Set<Long> listed = member.leases();
        Set<Long> known = Set.copyOf(read(LeaseReader::ids));
        for (List<Long> ended : Iterables.partition(Sets.difference(known, listed), ENDED_MAX)) {
            writer.endLeases(ended);
            writer.flush();
        }
        for (List<Long> missing :
                Iterables.partition(Sets.difference(listed, known), CALLS_IN_FLIGHT_MAX)) {
            Switchover.requireTime(deadline);
            copy(missing);
        }
        writer.flush();
        int count = tenant.group().store().leaseCount(tenant.keyspace());
        if (count != listed.size()) {
            throw new SourceException(
                    "the copy has %d leases, but etcd has %d".formatted(count, listed.size()));
        }
    }

    private void copy(List<Long> ids) throws IOException, InterruptedException {
        for (LeaseTimeToLiveResponse lease : askAll(member, ids).values()) {
            if (lease.getGrantedTTL() > 0 && lease.getGrantedTTL() != copiedTtl(lease.getID())) {
                writer.lease(lease.getID(), lease.getGrantedTTL());
            }
        }
    }

    /// Asks for the times of some leases. One that has ended has the granted TTL 0.
    static Map<Long, LeaseTimeToLiveResponse> askAll(SourceMember member, List<Long> ids)
            throws InterruptedException {
        Map<Long, LeaseTimeToLiveResponse> all = new LinkedHashMap<>();
        for (List<Long> some : Lists.partition(ids, CALLS_IN_FLIGHT_MAX)) {
            all.putAll(Blocking.askAll(some, member::timeToLive));
            // A call that has failed is made again, and then throws its cause.
            some.forEach(id -> all.computeIfAbsent(id, member::timeToLive));
        }
        return all;
    }

    private long copiedTtl(long id) {
        return read(leases -> {
            LeaseReader.Status found = leases.find(id);
            return found == null ? 0 : found.grantedSeconds();
        });
    }

    private <T> T read(Function<LeaseReader, T> reading) {
        try (ReadView view = tenant.group().store().view()) {
            return reading.apply(new LeaseReader(view, tenant.keyspace()));
        }
    }
}
