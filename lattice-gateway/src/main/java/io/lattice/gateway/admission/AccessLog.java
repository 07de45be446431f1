package io.lattice.gateway.admission;

import com.google.common.collect.Sets;
import io.lattice.cp.manifest.AccessRules;
import io.lattice.cp.manifest.Manifest;
import io.lattice.proto.manifest.RestrictedClient;
import java.time.Instant;
import java.util.List;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs the changes of access that take effect on this node.
final class AccessLog {
    private static final Logger LOG = LoggerFactory.getLogger(AccessLog.class);

    private AccessLog() {}

    static void changes(Manifest before, Manifest after) {
        before.tenants()
                .forEach((name, former) -> {
                    Manifest.Tenant tenant = after.tenants().get(name);
                    if (tenant == null) {
                        LOG.info("tenant {} is erased or no longer defined", name);
                    } else if (tenant.service().active() != former.service().active()) {
                        LOG.info(
                                "tenant {} is {}",
                                name,
                                tenant.service().active() ? "resumed" : "suspended");
                    }
                });
        AccessRules former = before.access();
        AccessRules access = after.access();
        Sets.difference(access.revoked(), former.revoked())
                .forEach(identity -> LOG.info("identity {} is revoked", identity));
        Sets.difference(former.revoked(), access.revoked())
                .forEach(identity -> LOG.info("identity {} is no longer revoked", identity));
        restrictions(former.restrictions(), access.restrictions());
        if (!access.administrators().equals(former.administrators())) {
            LOG.info(
                    "the cluster's administrators are now {}",
                    new TreeSet<>(access.administrators()));
        }
    }

    private static void restrictions(List<RestrictedClient> before, List<RestrictedClient> after) {
        for (RestrictedClient rule : after) {
            if (!before.contains(rule)) {
                LOG.info(
                        "the client \"{}\" is {} until {}",
                        rule.getClient(),
                        rule.getBlocked() ? "blocked" : "limited",
                        Instant.ofEpochSecond(rule.getUntilSecond()));
            }
        }
        List<String> restricted = after.stream().map(RestrictedClient::getClient).toList();
        for (RestrictedClient rule : before) {
            if (!restricted.contains(rule.getClient()) && !ClientRestrictions.hasEnded(rule)) {
                LOG.info("the client \"{}\" is no longer limited or blocked", rule.getClient());
            }
        }
    }
}
