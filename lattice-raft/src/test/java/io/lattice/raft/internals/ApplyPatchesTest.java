package io.lattice.raft.internals;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the build step of the module `ratis` on a Ratis that its rules do not fit.
class ApplyPatchesTest {
    private static final String PACKAGE = "org/apache/ratis";

    @TempDir Path module;

    @Test
    void theBuildFailsAndNamesEachRuleThatDoesNotFit() throws Exception {
        byte[] anyClass;
        try (InputStream in = getClass().getResourceAsStream("ApplyPatchesTest.class")) {
            anyClass = in.readAllBytes();
        }
        Path sources = Files.createDirectories(module.resolve("src/main/java/" + PACKAGE));
        Path classes = Files.createDirectories(module.resolve("classes/" + PACKAGE));
        try (FileSystem jar =
                FileSystems.newFileSystem(module.resolve("all.jar"), Map.of("create", true))) {
            Path official = Files.createDirectories(jar.getPath(PACKAGE));
            for (String name : List.of("Same", "Outer", "Outer$New", "Unlisted", "Hooked")) {
                Files.write(official.resolve(name + ".class"), anyClass);
                Files.write(classes.resolve(name + ".class"), anyClass);
            }
            Files.writeString(official.resolve("Edited.class"), "other bytes");
        }
        for (String name : List.of("Same", "Outer", "Edited", "Unlisted", "Added")) {
            Files.createFile(sources.resolve(name + ".java"));
        }
        byte[] digest = MessageDigest.getInstance("SHA-256").digest(anyClass);
        Files.writeString(
                module.resolve("patches.txt"),
                """
                replace Same SUM
                replace Edited SUM
                replace Outer SUM
                rely Gone SUM
                method Hooked SUM renamed Added.hook
                """
                        .replace("SUM", HexFormat.of().formatHex(digest, 0, 8)));

        Process step =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                Path.of("../ratis/src/build/ApplyPatches.java")
                                        .toRealPath()
                                        .toString(),
                                ".",
                                "all.jar",
                                "classes")
                        .directory(module.toFile())
                        .redirectErrorStream(true)
                        .start();

        assertThat(step.inputReader().readAllAsString())
                .contains(
                        "Edited has changed",
                        "Outer has changed",
                        "Ratis has no class Gone",
                        "found renamed 0 times in Hooked",
                        "Unlisted.java replaces a class without a rule")
                .doesNotContain("Same", "Added");
        assertThat(step.waitFor()).isEqualTo(1);
    }
}
