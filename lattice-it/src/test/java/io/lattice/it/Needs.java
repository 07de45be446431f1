package io.lattice.it;

/// The tags of tests that need more than `make quickstart` does. Outside CI, `make test` leaves
/// out those whose need the machine cannot supply; `scripts/install-test-needs` decides.
/// Tests that are tagged `faults` or `harness` always run as root, and have none of these tags.
public final class Needs {
    /// Namespaces, mounts, and the programs that set them up.
    public static final String ROOT = "needs-root";

    /// A program that `scripts/tools/build` compiles, such as the pinned etcd or etcdctl.
    public static final String GO = "needs-go";

    public static final String BROWSER = "needs-browser";
    public static final String S3 = "needs-s3";
    public static final String PROMTOOL = "needs-promtool";
    public static final String CURL = "needs-curl";

    /// The programs `prlimit` and `script`.
    public static final String UTIL_LINUX = "needs-util-linux";

    private Needs() {}
}
