package io.lattice.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackages;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaPackage;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.attribute.FileAttribute;
import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.NullMarked;

@AnalyzeClasses(
        packages = "io.lattice",
        importOptions = {
            ImportOption.DoNotIncludeTests.class,
            ArchitectureTest.WrittenProductCode.class
        })
class ArchitectureTest {
    private static final String PROTO = "io.lattice.proto..";
    private static final String STATE_MACHINE = "io.lattice.statemachine..";
    private static final String CONTROL_PLANE = "io.lattice.cp..";
    private static final String RAFT = "io.lattice.raft..";
    private static final String GATEWAY = "io.lattice.gateway..";
    private static final String SERVER = "io.lattice.server..";

    /// Where everything must come out the same on every replica.
    private static final String[] DETERMINISTIC = {
        "io.lattice.statemachine.apply..",
        "io.lattice.statemachine.auth..",
        "io.lattice.statemachine.keyspace..",
        "io.lattice.statemachine.lease..",
        "io.lattice.statemachine.mvcc..",
        "io.lattice.statemachine.query..",
        "io.lattice.statemachine.transfer..",
        "io.lattice.statemachine.txn.."
    };

    /// What the rest of the gateway may name of the packages below its `raft`.
    private static final Set<String> OPEN_PARTS_OF_RAFT =
            Set.of(
                    "DataHasher",
                    "DirectoryException",
                    "Durability",
                    "GroupHealth",
                    "GroupSettings",
                    "KnownMembersException",
                    "LeaseRenewer",
                    "MemberCondition",
                    "NodeSettings",
                    "PeerSchemes",
                    "PeerTls",
                    "ProposalFailure",
                    "Proposer",
                    "Writer",
                    "RaftView",
                    "RatisSettings",
                    "ReadIndex",
                    "Rejoin",
                    "SetAsideFiles",
                    "StoppedMember",
                    "WriteSettings");

    /// The classes that may use private members or internal packages of a library. Each of them has
    /// to be checked when that library is upgraded.
    private static final Set<String> USERS_OF_INTERNALS =
            Set.of(
                    "AuthGate",
                    "CallLoop",
                    "ClientApiVersion",
                    "CountedListeners",
                    "GoneClients",
                    "GrpcInternals",
                    "GrpcTransport",
                    "MemberRoles",
                    "PacedStream",
                    "PeerConnections",
                    "RatisField",
                    "RatisInternals",
                    "ResponseWriter",
                    "SignatureSchemes",
                    "SnapshotInstallation",
                    "StreamThread",
                    "TermWriter",
                    "UnaryCalls",
                    "UnaryMethods",
                    "UnaryResponse");

    private static final Set<String> REPEATING_METHODS =
            Set.of("scheduleAtFixedRate", "scheduleWithFixedDelay");

    private static final Set<String> CLOCK_AND_ENVIRONMENT =
            Set.of("currentTimeMillis", "nanoTime", "getenv", "getProperty", "getProperties");

    @ArchTest
    static final ArchRule THE_STATE_MACHINE_STANDS_ALONE =
            noClasses()
                    .that()
                    .resideInAPackage(STATE_MACHINE)
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(CONTROL_PLANE, RAFT, GATEWAY, SERVER);

    @ArchTest
    static final ArchRule THE_CONTROL_PLANE_DOES_NOT_KNOW_THE_GATEWAY =
            noClasses()
                    .that()
                    .resideInAPackage(CONTROL_PLANE)
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(RAFT, GATEWAY, SERVER, STATE_MACHINE)
                    .allowEmptyShould(true);

    @ArchTest
    static final ArchRule ROCKSDB_IS_SEEN_IN_STORAGE_ONLY =
            noClasses()
                    .that()
                    .resideOutsideOfPackage("io.lattice.statemachine.storage..")
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage("org.rocksdb..");

    @ArchTest
    static final ArchRule RATIS_IS_SEEN_IN_THE_RAFT_PACKAGES_ONLY =
            noClasses()
                    .that(
                            resideOutsideOfPackages(
                                    "io.lattice.statemachine.raft..", "io.lattice.raft.."))
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage("org.apache.ratis..");

    @ArchTest
    static final ArchRule WRITING_AND_READING_KNOW_NO_RATIS =
            noClasses()
                    .that()
                    .resideInAnyPackage("io.lattice.raft.write..", "io.lattice.raft.read..")
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage("org.apache.ratis..");

    /// From the channel between the nodes up to the door.
    @ArchTest
    static final ArchRule PARTS_OF_RAFT_DEPEND_ON_EACH_OTHER_IN_ONE_DIRECTION =
            layeredArchitecture()
                    .consideringOnlyDependenciesInLayers()
                    .layer("peer")
                    .definedBy("io.lattice.raft.peer..")
                    .layer("write")
                    .definedBy("io.lattice.raft.write..")
                    .layer("read")
                    .definedBy("io.lattice.raft.read..")
                    .layer("log")
                    .definedBy("io.lattice.raft.log..")
                    .layer("ratis")
                    .definedBy("io.lattice.raft.ratis..")
                    .layer("leader")
                    .definedBy("io.lattice.raft.leader..")
                    .layer("health")
                    .definedBy("io.lattice.raft.health..")
                    .layer("member")
                    .definedBy("io.lattice.raft.member..")
                    .layer("door")
                    .definedBy("io.lattice.raft")
                    .whereLayer("peer")
                    .mayNotAccessAnyLayer()
                    .whereLayer("write")
                    .mayOnlyAccessLayers("peer")
                    .whereLayer("read")
                    .mayOnlyAccessLayers("peer", "write")
                    .whereLayer("log")
                    .mayNotAccessAnyLayer()
                    .whereLayer("ratis")
                    .mayOnlyAccessLayers("peer", "write", "log")
                    .whereLayer("leader")
                    .mayOnlyAccessLayers("peer", "write", "log", "ratis")
                    .whereLayer("health")
                    .mayOnlyAccessLayers("peer", "write", "ratis", "leader")
                    .whereLayer("member")
                    .mayOnlyAccessLayers("peer", "write", "log", "ratis", "leader", "read");

    @ArchTest
    static final ArchRule WHAT_LIES_BEHIND_THE_DOOR_OF_RAFT_IS_ITS_OWN =
            noClasses()
                    .that(resideOutsideOfPackages("io.lattice.raft.."))
                    .should()
                    .dependOnClassesThat(
                            resideInAnyPackage("io.lattice.raft.*..")
                                    .and(
                                            resideOutsideOfPackages(
                                                    "io.lattice.raft.connections..",
                                                    "io.lattice.raft.fairness..",
                                                    "io.lattice.raft.files..",
                                                    "io.lattice.raft.metrics..",
                                                    "io.lattice.raft.polls.."))
                                    .and(
                                            describe(
                                                    "isn't one of " + OPEN_PARTS_OF_RAFT,
                                                    ArchitectureTest::isClosedPartOfRaft)));

    /// What etcd's services have in common lies below them; they stand side by side, but for locks and elections, which are made of
    /// calls for keys and leases.
    @ArchTest
    static final ArchRule SERVICES_SHARE_WHAT_LIES_BELOW_THEM_ONLY =
            layeredArchitecture()
                    .consideringOnlyDependenciesInLayers()
                    .layer("raft")
                    .definedBy("io.lattice.raft..")
                    .layer("rpc")
                    .definedBy("io.lattice.gateway.rpc..")
                    .layer("auth")
                    .definedBy("io.lattice.gateway.auth..")
                    .layer("kv")
                    .definedBy("io.lattice.gateway.kv..")
                    .layer("lease")
                    .definedBy("io.lattice.gateway.lease..")
                    .layer("watch")
                    .definedBy("io.lattice.gateway.watch..")
                    .layer("lock")
                    .definedBy("io.lattice.gateway.lock..")
                    .layer("maintenance")
                    .definedBy("io.lattice.gateway.maintenance..")
                    .layer("corruption")
                    .definedBy("io.lattice.gateway.corruption..")
                    .layer("node")
                    .definedBy("io.lattice.server.node..")
                    .whereLayer("raft")
                    .mayNotAccessAnyLayer()
                    .whereLayer("rpc")
                    .mayOnlyAccessLayers("raft")
                    .whereLayer("auth")
                    .mayOnlyAccessLayers("rpc", "raft")
                    .whereLayer("kv")
                    .mayOnlyAccessLayers("auth", "rpc", "raft")
                    .whereLayer("lease")
                    .mayOnlyAccessLayers("auth", "rpc", "raft")
                    .whereLayer("watch")
                    .mayOnlyAccessLayers("auth", "rpc", "raft")
                    .whereLayer("maintenance")
                    .mayOnlyAccessLayers("rpc", "raft")
                    .whereLayer("corruption")
                    .mayOnlyAccessLayers("rpc", "raft")
                    .whereLayer("lock")
                    .mayOnlyAccessLayers("kv", "lease", "auth", "rpc", "raft");

    /// The lease clock may tell the kinds of log commands apart, because an `AdoptionStep` can bring leases.
    @ArchTest
    static final ArchRule CORE_SERVICES_DO_NOT_ASK_ABOUT_ADOPTIONS =
            noClasses()
                    .that()
                    .resideInAnyPackage(
                            "io.lattice.gateway.kv..",
                            "io.lattice.gateway.lease..",
                            "io.lattice.gateway.watch..",
                            "io.lattice.gateway.lock..")
                    .should()
                    .accessTargetWhere(
                            describe(
                                    "asks about an adoption",
                                    access ->
                                            access.getTarget()
                                                    .getFullName()
                                                    .matches(
                                                            ".*(Adopt(?!ionStep)|isFollowing|isSwitching|hasSwitched|isClosedCopy).*")))
                    .because("a tenant's Authority decides its calls");

    /// Writing and reading share requests, and not each other.
    @ArchTest
    static final ArchRule TRANSACTIONS_KNOW_NEITHER_WRITING_NOR_READING =
            noClasses()
                    .that()
                    .resideInAPackage("io.lattice.statemachine.txn..")
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage(
                            "io.lattice.statemachine.apply..",
                            "io.lattice.statemachine.query..",
                            "io.lattice.statemachine.lease..",
                            "io.lattice.statemachine.watch..",
                            "io.lattice.statemachine.raft..");

    @ArchTest
    static final ArchRule READING_DOES_NOT_KNOW_WRITING =
            noClasses()
                    .that()
                    .resideInAPackage("io.lattice.statemachine.query..")
                    .should()
                    .dependOnClassesThat()
                    .resideInAPackage("io.lattice.statemachine.apply..");

    @ArchTest
    static final ArchRule APPLYING_KNOWS_NO_CLOCK_AND_NO_ENVIRONMENT =
            noClasses()
                    .that()
                    .resideInAnyPackage(DETERMINISTIC)
                    .should()
                    .accessTargetWhere(
                            describe(
                                    "reads the clock or the environment",
                                    access ->
                                            isClockOrEnvironment(
                                                    access.getTargetOwner(),
                                                    access.getTarget().getName())));

    @ArchTest
    static final ArchRule APPLYING_KNOWS_NO_RANDOMNESS_NO_CLOCK_TYPES_AND_NO_CONFIGURATION =
            noClasses()
                    .that()
                    .resideInAnyPackage(DETERMINISTIC)
                    .should()
                    .dependOnClassesThat(
                            JavaClass.Predicates.assignableTo(Random.class)
                                    .or(JavaClass.Predicates.assignableTo(RandomGenerator.class))
                                    .or(JavaClass.Predicates.type(ThreadLocalRandom.class))
                                    .or(JavaClass.Predicates.type(UUID.class))
                                    .or(JavaClass.Predicates.assignableTo(InstantSource.class))
                                    .or(JavaClass.Predicates.assignableTo(Clock.class))
                                    .or(JavaClass.Predicates.type(Instant.class))
                                    .or(resideInAnyPackage("io.lattice.server.config..")));

    @ArchTest
    static final ArchRule PACKAGES_OF_THE_STATE_MACHINE_FORM_NO_CYCLE =
            slices().matching("io.lattice.statemachine.(**)").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule PACKAGES_OF_RAFT_FORM_NO_CYCLE =
            slices().matching("io.lattice.raft.(**)").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule PACKAGES_OF_THE_SERVER_FORM_NO_CYCLE =
            slices().matching("io.lattice.server.(**)").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule PACKAGES_OF_THE_COMMAND_LINE_FORM_NO_CYCLE =
            slices().matching("io.lattice.cli.(**)").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule PACKAGES_OF_THE_GATEWAY_FORM_NO_CYCLE =
            slices().matching("io.lattice.gateway.(**)").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule A_NODE_NEEDS_NO_TEMPORARY_DIRECTORY =
            noClasses()
                    .that()
                    .doNotHaveSimpleName("NativeLibrary")
                    .should()
                    .callMethod(File.class, "createTempFile", String.class, String.class)
                    .orShould()
                    .callMethod(
                            Files.class,
                            "createTempFile",
                            String.class,
                            String.class,
                            FileAttribute[].class)
                    .orShould()
                    .callMethod(
                            Files.class, "createTempDirectory", String.class, FileAttribute[].class)
                    .because("/tmp may be read-only: a node writes only below its own directories");

    @ArchTest
    static final ArchRule ONLY_LISTED_CLASSES_USE_THE_INTERNALS_OF_LIBRARIES =
            noClasses()
                    .that(
                            describe(
                                    "are not listed in USERS_OF_INTERNALS",
                                    (JavaClass type) ->
                                            !USERS_OF_INTERNALS.contains(outermostName(type))))
                    .should()
                    .dependOnClassesThat()
                    .resideInAnyPackage("io.grpc.internal..", "io.netty.util.internal..")
                    .orShould()
                    .callMethodWhere(
                            describe(
                                    "opens a private member",
                                    call ->
                                            Set.of(
                                                            "setAccessible",
                                                            "trySetAccessible",
                                                            "privateLookupIn")
                                                    .contains(call.getName())));

    @ArchTest
    static final ArchRule NO_POLL_IS_UNGUARDED =
            noClasses()
                    .should()
                    .accessTargetWhere(
                            describe(
                                    "repeats a task",
                                    access -> REPEATING_METHODS.contains(access.getName())))
                    .because("one exception would end the poll silently: use a PeriodicTask");

    private static boolean isClosedPartOfRaft(JavaClass type) {
        return !OPEN_PARTS_OF_RAFT.contains(outermostName(type));
    }

    private static String outermostName(JavaClass type) {
        JavaClass outermost = type;
        while (outermost.getEnclosingClass().isPresent()) {
            outermost = outermost.getEnclosingClass().get();
        }
        return outermost.getSimpleName();
    }

    private static boolean isClockOrEnvironment(JavaClass owner, String member) {
        return owner.isEquivalentTo(System.class) && CLOCK_AND_ENVIRONMENT.contains(member)
                || owner.isEquivalentTo(Math.class) && member.equals("random");
    }

    @ArchTest
    static void everyPackageIsNullMarkedAndDescribed(JavaClasses classes) {
        Set<String> unmarked = new TreeSet<>();
        for (JavaClass type : classes.that(hasCodeOfOurOwn())) {
            JavaPackage location = type.getPackage();
            if (!location.isAnnotatedWith(NullMarked.class)) {
                unmarked.add(location.getName());
            }
        }

        assertThat(unmarked).as("packages without @NullMarked in a package-info").isEmpty();
    }

    @ArchTest
    static void theRulesSeeEveryModule(JavaClasses classes) {
        for (String module :
                List.of(
                        "io.lattice.statemachine.storage",
                        "io.lattice.statemachine.raft",
                        "io.lattice.raft",
                        "io.lattice.server.config",
                        "io.lattice.cli.client")) {
            assertThat(classes.containPackage(module)).as(module).isTrue();
        }
    }

    /// Leaves out the jars of tests, and the generated messages, whose module depends on no other.
    static final class WrittenProductCode implements ImportOption {
        @Override
        public boolean includes(Location location) {
            return !location.contains("-tests.jar") && !location.contains("/io/lattice/proto/");
        }
    }

    private static DescribedPredicate<JavaClass> hasCodeOfOurOwn() {
        return resideOutsideOfPackages(PROTO)
                .and(
                        describe(
                                "isn't synthetic",
                                type -> !type.getModifiers().toString().contains("SYNTHETIC")));
    }
}
