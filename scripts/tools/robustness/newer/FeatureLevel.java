package io.lattice.statemachine.keyspace;

/// What the next version of Lattice differs by, for tests of upgrades: the JVM finds this class before Lattice's own.
public final class FeatureLevel {
    private FeatureLevel() {}

    public static int own() {
        return 11;
    }
}
