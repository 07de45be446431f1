package io.lattice.cli.recovery;

import com.google.common.collect.Iterables;
import io.lattice.cli.backup.restore.SavedCluster;
import io.lattice.proto.recovery.RecoveryAdvice.Step;
import io.lattice.server.recovery.DataCopy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/// The steps for a release of the Helm chart.
///
/// @param environment the pod's variables, which name the release
/// @param pod the pod in which this command runs
record ChartSteps(Map<String, String> environment, String pod) implements Installation {
    static final String RELEASE = "CHART_RELEASE";

    @Override
    public Step start(Set<String> pods) {
        return step(
                "find out why the pods do not run, and fix that", kubectl("describe pod ", pods));
    }

    @Override
    public List<Step> empty(Set<String> pods, Map<String, String> firstGroup) {
        String text = "delete the volumes for good. The new pods fetch the data";
        return List.of(
                step(text, deleteClaims(pods) + " --wait=false", kubectl("delete pod ", pods)));
    }

    @Override
    public List<Step> rebuild(Rebuild plan) {
        Set<String> pods = plan.firstGroup().keySet();
        String replicas = "replicas=" + pods.size();
        String wait = kubectl("wait --for delete --timeout 5m pod ", pods);
        List<Step> steps = new ArrayList<>();
        steps.add(
                step(
                        "set CHART to the release's chart, and stop all pods",
                        upgrade("replicas=0"),
                        wait));
        DataCopy kept = plan.kept();
        SurveyedGroup group = plan.groups().getFirst();
        // A pod moves only the data of the recovered cluster aside.
        Set<String> deleted =
                kept == null || kept.isBackup()
                        ? pods
                        : group.nodesWith(it -> !it.isOfSameCluster(kept));
        if (!deleted.isEmpty()) {
            steps.add(step("delete these volumes for good", deleteClaims(deleted)));
        }
        SavedCluster point = plan.point();
        if (point != null) {
            String options =
                    point.clusterOptions().replaceAll(" (\\S+)", ",\"$1\"").replaceFirst(",", "");
            String restore =
                    upgrade(
                            replicas,
                            "restore.enabled=true",
                            "restore.from=",
                            "restore.at=",
                            "restore.bumpRevision=" + plan.bump());
            String arguments = " --set-json '" + scope() + "restore.extraArgs=[%s]'";
            steps.add(step("restore the backup", restore + arguments.formatted(options)));
            if (!options.isEmpty()) {
                steps.add(step("clear the options", upgrade(replicas) + arguments.formatted("")));
            }
        } else if (kept != null) {
            String from = "recover.from=%s/%016x".formatted(kept.name(), kept.data().getLogId());
            String bump = "recover.bumpRevision=" + plan.bump();
            String recover =
                    upgrade(replicas, from, bump, "recover.allowCorrupt=" + plan.keepsCorrupt());
            steps.add(step("recover. The other pods move their data aside", recover));
            steps.add(step("clear the value", upgrade("recover.from=")));
        } else {
            steps.add(step("start the pods", upgrade(replicas)));
        }
        return steps;
    }

    @Override
    public Step administer(String text, String... commands) {
        Stream<String> inPod =
                Stream.of(commands).map(line -> kubectl("exec ", List.of(pod, "--", line)));
        return step(text, inPod.toArray(String[]::new));
    }

    @Override
    public Step here(String text, String command) {
        return administer(text, command);
    }

    private static Step step(String text, String... commands) {
        return Installation.step(Set.of(), text, commands);
    }

    private String upgrade(String... values) {
        String set = scope() + String.join("," + scope(), values);
        return "helm upgrade %s \"$CHART\"%s --reuse-values --wait --set %s"
                .formatted(environment.get(RELEASE), namespace(), set);
    }

    /// Returns what the names of the chart's values begin with, if it is a dependency.
    private String scope() {
        return environment.getOrDefault("CHART_SCOPE", "");
    }

    private String namespace() {
        return " --namespace " + environment.get("CHART_NAMESPACE");
    }

    private String deleteClaims(Set<String> pods) {
        return kubectl("delete pvc ", Iterables.transform(pods, name -> "data-" + name));
    }

    private String kubectl(String verb, Iterable<String> arguments) {
        return "kubectl" + namespace() + " " + verb + String.join(" ", arguments);
    }
}
