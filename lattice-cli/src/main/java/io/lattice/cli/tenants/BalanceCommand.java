package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.cli.terminal.Table;
import io.lattice.proto.admin.PlanBalanceRequest;
import io.lattice.proto.admin.PlanBalanceResponse;
import io.lattice.proto.admin.TenantStatus;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Implements `lattice balance`.
@Command(
        name = "balance",
        sortOptions = false,
        description = {
            "Move tenants, one at a time, until all Raft groups store about the same amount of data."
        })
final class BalanceCommand extends AdminCommand {
    @Option(names = "--dry-run", description = "Show the planned moves without making them.")
    private boolean dryRun;

    BalanceCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    void run(EtcdClient cluster) throws IOException, InterruptedException {
        PlanBalanceResponse plan =
                cluster.admin(admin -> admin.planBalance(PlanBalanceRequest.getDefaultInstance()));
        for (String group : plan.getSkippedGroupsList()) {
            err().printf(
                            "lattice: warning: group %s is not ready, so it is left out of the balancing. Run `lattice group list` to see its state.%n",
                            group);
        }
        print(plan, out -> describe(plan, out));
        if (dryRun || plan.getMovesCount() == 0) {
            return;
        }
        int failed = 0;
        for (PlanBalanceResponse.Move move : plan.getMovesList()) {
            try {
                TenantStatus moved =
                        TenantMoveCommand.move(cluster, move.getTenant(), move.getTo(), err());
                if (!printsJson()) {
                    say(
                            moved,
                            "tenant %s is in group %s".formatted(move.getTenant(), move.getTo()));
                }
            } catch (IOException e) {
                if (e instanceof EtcdException refused && refused.isTransient()) {
                    throw e;
                }
                // One tenant that cannot move must not hold up the others.
                failed++;
                err().println("lattice: warning: " + e.getMessage());
            }
        }
        if (failed > 0) {
            throw new IOException(
                    "%d of %d tenant moves failed. The warnings above give the reasons. Fix them, and retry each move with `lattice tenant move NAME --to GROUP`."
                            .formatted(failed, plan.getMovesCount()));
        }
    }

    private static void describe(PlanBalanceResponse plan, PrintWriter out) {
        if (plan.getMovesCount() == 0) {
            out.println("lattice: no move would improve the balance");
            return;
        }
        Table table = new Table("TENANT", "FROM", "TO", "STORED");
        for (PlanBalanceResponse.Move move : plan.getMovesList()) {
            table.add(
                    move.getTenant(),
                    move.getFrom(),
                    move.getTo(),
                    Table.bytes(move.getStoredBytes()));
        }
        table.print(out);
        out.flush();
    }
}
