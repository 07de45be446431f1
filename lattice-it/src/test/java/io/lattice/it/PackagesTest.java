package io.lattice.it;

import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.Test;

class PackagesTest {
    @Test
    void testsAndTheirHarnessFormNoCycle() {
        ArchConfiguration.get().setResolveMissingDependenciesFromClassPath(false);

        slices().matching("io.lattice.(**)")
                .should()
                .beFreeOfCycles()
                .check(new ClassFileImporter().importPackages("io.lattice.it"));
    }
}
