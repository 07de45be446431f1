import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.FieldModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.reflect.AccessFlag;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// The build step that applies `patches.txt`, whose head describes its rules, to Ratis' classes.
/// It prints every rule that does not fit this version of Ratis, and then exits with 1.
///
/// The arguments are the module's directory, a jar with the official classes, and the directory of
/// the classes to change. Those classes and their libraries must be on the class path.
final class ApplyPatches {
    private static final String PACKAGE = "org.apache.ratis.";
    private static final int CHECKSUM_BYTES = 8;

    /// The words of a rule for a call, without its fields.
    private static final int CALL_WORDS = 6;

    private final Path sources;
    private final Path official;
    private final Path classes;
    private final Set<Path> replacements = new HashSet<>();
    private final List<String> problems = new ArrayList<>();
    private int matches;

    private ApplyPatches(Path sources, Path official, Path classes) {
        this.sources = sources;
        this.official = official;
        this.classes = classes;
    }

    public static void main(String[] arguments) throws IOException, NoSuchAlgorithmException {
        Path module = Path.of(arguments[0]);
        try (FileSystem jar = FileSystems.newFileSystem(Path.of(arguments[1]))) {
            var step =
                    new ApplyPatches(
                            module.resolve("src/main/java"),
                            jar.getPath("/"),
                            Path.of(arguments[2]));
            for (String line : Files.readAllLines(module.resolve("patches.txt"))) {
                if (!line.isBlank() && !line.startsWith("#")) {
                    step.apply(line.split(" +"));
                }
            }
            step.checkSources();
            if (!step.problems.isEmpty()) {
                step.problems.forEach(problem -> System.err.println("patches.txt: " + problem));
                System.err.println("Follow \"Upgrade Ratis\" in docs/upstream.md.");
                System.exit(1);
            }
        }
    }

    private void apply(String[] rule) throws IOException, NoSuchAlgorithmException {
        String name = rule[1];
        if (Files.notExists(file(official, name, ".class"))) {
            problems.add("Ratis has no class " + name);
            return;
        }
        checkUnchanged(name, rule[2]);
        switch (rule[0]) {
            case "rely" -> {}
            case "replace" -> replace(name);
            case "method" -> hook(name, rule[3], replacingMethod(rule[3], rule[4]));
            case "call" ->
                    hook(name, rule[4], replacingCall(rule[3], rule[4], rule[5], fields(rule)));
            default ->
                    problems.add(
                            "unknown rule " + rule[0] + ": expected rely, replace, method or call");
        }
    }

    private void checkUnchanged(String name, String reviewed)
            throws IOException, NoSuchAlgorithmException {
        MessageDigest digest = MessageDigest.getInstance("SHA-256");
        for (Path file : withNested(official, name)) {
            digest.update(Files.readAllBytes(file));
        }
        String found = HexFormat.of().formatHex(digest.digest(), 0, CHECKSUM_BYTES);
        if (!found.equals(reviewed)) {
            problems.add(
                    "%s has changed: its checksum is %s instead of %s"
                            .formatted(name, found, reviewed));
        }
    }

    private void replace(String name) throws IOException {
        Path source = file(sources, name, ".java");
        replacements.add(source);
        if (Files.notExists(source)) {
            problems.add("no source replaces " + name);
        }
        for (Path file : withNested(classes, name)) {
            Files.delete(file);
        }
    }

    /// Finds sources that would replace a class whose checksum nobody checks.
    private void checkSources() throws IOException {
        try (Stream<Path> tree = Files.walk(sources)) {
            for (Path source : tree.filter(Files::isRegularFile).toList()) {
                String compiled = sources.relativize(source).toString().replace(".java", ".class");
                if (Files.exists(official.resolve(compiled)) && !replacements.contains(source)) {
                    problems.add(source.getFileName() + " replaces a class without a rule");
                }
            }
        }
    }

    private void hook(String name, String method, ClassTransform change) throws IOException {
        Path file = file(classes, name, ".class");
        matches = 0;
        Files.write(file, ClassFile.of().transformClass(ClassFile.of().parse(file), change));
        if (matches != 1) {
            problems.add(
                    "found %s %d times in %s, but it must occur once"
                            .formatted(method, matches, name));
        }
    }

    private ClassTransform replacingMethod(String name, String hook) {
        return (builder, element) -> {
            if (element instanceof MethodModel method && method.methodName().equalsString(name)) {
                builder.withMethodBody(
                        method.methodName(),
                        method.methodType(),
                        method.flags().flagsMask(),
                        code -> delegate(code, method, hook));
            } else {
                builder.with(element);
            }
        };
    }

    private void delegate(CodeBuilder code, MethodModel method, String hook) {
        MethodTypeDesc type = method.methodTypeSymbol();
        if (!method.flags().has(AccessFlag.STATIC)) {
            ClassModel owner = method.parent().orElseThrow();
            type = type.insertParameterTypes(0, owner.thisClass().asSymbol());
        }
        int slot = 0;
        for (TypeKind parameter : type.parameterList().stream().map(TypeKind::from).toList()) {
            code.loadLocal(parameter, slot);
            slot += parameter.slotSize();
        }
        invoke(code, hook, type);
        code.return_(TypeKind.from(type.returnType()));
    }

    /// Returns the fields that a rule for a call names after its hook.
    private List<FieldModel> fields(String[] rule) throws IOException {
        List<String> names = List.of(rule).subList(CALL_WORDS, rule.length);
        List<FieldModel> all = ClassFile.of().parse(file(classes, rule[1], ".class")).fields();
        List<FieldModel> found = new ArrayList<>();
        for (String name : names) {
            all.stream()
                    .filter(field -> field.fieldName().equalsString(name))
                    .findAny()
                    .ifPresentOrElse(
                            found::add, () -> problems.add(rule[1] + " has no field " + name));
        }
        return found;
    }

    private ClassTransform replacingCall(
            String caller, String called, String hook, List<FieldModel> fields) {
        return ClassTransform.transformingMethodBodies(
                method -> method.methodName().equalsString(caller),
                (code, element) -> {
                    if (element instanceof InvokeInstruction call && isCallOf(called, call)) {
                        MethodTypeDesc type = call.typeSymbol();
                        if (call.opcode() != Opcode.INVOKESTATIC) {
                            type = type.insertParameterTypes(0, call.owner().asSymbol());
                        }
                        for (FieldModel field : fields) {
                            ClassDesc owner = field.parent().orElseThrow().thisClass().asSymbol();
                            ClassDesc value = field.fieldTypeSymbol();
                            code.aload(0).getfield(owner, field.fieldName().stringValue(), value);
                            type = type.insertParameterTypes(type.parameterCount(), value);
                        }
                        invoke(code, hook, type);
                    } else {
                        code.with(element);
                    }
                });
    }

    private static boolean isCallOf(String called, InvokeInstruction call) {
        String name = call.name().stringValue();
        return called.equals(name)
                || called.equals(call.owner().asSymbol().displayName() + "." + name);
    }

    private void invoke(CodeBuilder code, String hook, MethodTypeDesc type) {
        int dot = hook.lastIndexOf('.');
        code.invokestatic(
                ClassDesc.of(PACKAGE + hook.substring(0, dot)), hook.substring(dot + 1), type);
        matches++;
    }

    private static List<Path> withNested(Path root, String name) throws IOException {
        Path outer = file(root, name, ".class");
        String nested = file(root, name, "$").toString();
        try (Stream<Path> files = Files.list(outer.getParent())) {
            return files.filter(file -> file.equals(outer) || file.toString().startsWith(nested))
                    .sorted()
                    .toList();
        }
    }

    private static Path file(Path root, String name, String suffix) {
        return root.resolve((PACKAGE + name).replace('.', '/') + suffix);
    }
}
