package io.lattice.it.recovery;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.Set;

/// One bad day of a cluster of three nodes.
///
/// @param restarted whether a supervisor starts the affected nodes before the operator arrives
/// @param asked the node on which the operator runs `lattice recover`, from 1
record LossCase(Build build, Loss loss, boolean restarted, boolean backedUp, int asked) {
    enum Build {
        LATTICE,
        ETCD,
        /// Each member lists only itself and the earlier ones.
        KUBEADM
    }

    enum Harm {
        EMPTIED,
        OLDER,
        MOVED,
        DAMAGED_STORE,
        DAMAGED_LOG
    }

    enum Loss {
        DISK_1(Harm.EMPTIED, 1),
        DISKS_12(Harm.EMPTIED, 1, 2),
        DISKS_13(Harm.EMPTIED, 1, 3),
        DISKS_23(Harm.EMPTIED, 2, 3),
        DISKS_123(Harm.EMPTIED, 1, 2, 3),
        OLDER_1(Harm.OLDER, 1),
        OLDER_12(Harm.OLDER, 1, 2),
        OLDER_123(Harm.OLDER, 1, 2, 3),
        ADDRESSES(Harm.MOVED, 1, 2, 3),
        STORE_1(Harm.DAMAGED_STORE, 1),
        STORES_12(Harm.DAMAGED_STORE, 1, 2),
        STORES_123(Harm.DAMAGED_STORE, 1, 2, 3),
        LOG_1(Harm.DAMAGED_LOG, 1),
        LOGS_12(Harm.DAMAGED_LOG, 1, 2),
        LOGS_123(Harm.DAMAGED_LOG, 1, 2, 3);

        final Harm harm;
        final ImmutableList<Integer> nodes;

        Loss(Harm harm, Integer... nodes) {
            this.harm = harm;
            this.nodes = ImmutableList.copyOf(nodes);
        }
    }

    /// Returns every case, in an order that a seed chooses.
    static List<LossCase> all(long seed) {
        List<LossCase> all = new ArrayList<>();
        for (Build build : Build.values()) {
            for (Loss loss : Loss.values()) {
                for (List<Boolean> flags :
                        Lists.cartesianProduct(List.of(false, true), List.of(false, true))) {
                    AdvisedMachines.NODES.forEach(node ->
                            all.add(
                                    new LossCase(
                                            build, loss, flags.getFirst(), flags.getLast(), node)));
                }
            }
        }
        Collections.shuffle(all, new Random(seed));
        return all;
    }

    /// Returns few cases among which every combination of some number of values occurs.
    static List<LossCase> covering(int size, long seed) {
        List<LossCase> all = all(seed);
        Set<Set<String>> open = new HashSet<>();
        all.forEach(each -> open.addAll(each.combinations(size)));
        List<LossCase> chosen = new ArrayList<>();
        while (!open.isEmpty()) {
            chosen.add(
                    Collections.max(
                            all,
                            Comparator.comparingInt(each ->
                                    Sets.intersection(each.combinations(size), open).size())));
            open.removeAll(chosen.getLast().combinations(size));
        }
        return chosen;
    }

    private Set<Set<String>> combinations(int size) {
        return Sets.combinations(Set.copyOf(values()), size);
    }

    private List<String> values() {
        return List.of(
                build.name(),
                loss.name(),
                restarted ? "restarted" : "stopped",
                backedUp ? "backup" : "unsaved",
                "n" + asked);
    }

    @Override
    public String toString() {
        return String.join("-", values()).toLowerCase(Locale.ROOT);
    }
}
