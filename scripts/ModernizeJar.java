import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFileVersion;
import java.lang.classfile.ClassHierarchyResolver;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeTransform;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Rewrites a jar of Java 5 classes in the format of Java 8, with the same instructions. Java 25 keeps
/// no class without stack maps in a class cache, and so would parse and verify it at every start.
///
///     java scripts/ModernizeJar.java JAR
final class ModernizeJar {
    private static final ClassTransform NEWER_VERSION =
            (builder, element) ->
                    builder.with(
                            element instanceof ClassFileVersion
                                    ? ClassFileVersion.of(ClassFile.JAVA_8_VERSION, 0)
                                    : element);

    private ModernizeJar() {}

    static void main(String[] arguments) throws IOException {
        Path jar = Path.of(arguments[0]);
        try (URLClassLoader classes = new URLClassLoader(new URL[] {jar.toUri().toURL()});
                FileSystem contents = FileSystems.newFileSystem(jar);
                Stream<Path> files = Files.walk(contents.getPath("/"))) {
            ClassFile format =
                    ClassFile.of(
                            ClassFile.StackMapsOption.GENERATE_STACK_MAPS,
                            ClassFile.ClassHierarchyResolverOption.of(
                                    ClassHierarchyResolver.ofResourceParsing(classes)));
            ClassTransform rewriting =
                    NEWER_VERSION.andThen(
                            ClassTransform.transformingMethodBodies(CodeTransform.ACCEPT_ALL));
            for (Path file : files.filter(it -> it.toString().endsWith(".class")).toList()) {
                ClassModel model = format.parse(file);
                if (model.majorVersion() < ClassFile.JAVA_6_VERSION) {
                    byte[] rewritten = format.transformClass(model, rewriting);
                    List<VerifyError> errors = format.verify(rewritten);
                    if (!errors.isEmpty()) {
                        throw new IOException(file + " cannot be rewritten", errors.getFirst());
                    }
                    Files.write(file, rewritten);
                }
            }
        }
    }
}
