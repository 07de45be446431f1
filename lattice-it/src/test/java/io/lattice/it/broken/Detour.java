package io.lattice.it.broken;

import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicBoolean;

/// Sends the calls of a method elsewhere, in nodes that have the defect.
///
/// @param caller full name of the class whose calls go elsewhere
/// @param called simple name of the method's class, and the method: `FileChannel.force`
/// @param instead the method of [Replacements] that is called; it gets the object, if any, and then the arguments
record Detour(String caller, String called, String instead) {
    private static final ClassDesc REPLACEMENTS = ClassDesc.of(Replacements.class.getName());
    private static final MethodTypeDesc CHOSEN_TYPE =
            MethodTypeDesc.of(ConstantDescs.CD_boolean, ConstantDescs.CD_String);

    /// Returns the path of the caller's class file within a jar.
    String classFile() {
        return caller.replace('.', '/') + ".class";
    }

    /// Returns the caller's class file with this detour, which nodes with the defect take.
    ///
    /// @throws IllegalStateException if the class lacks the call, because the product has changed
    byte[] insert(Defect defect, byte[] original) {
        AtomicBoolean found = new AtomicBoolean();
        ClassFile file = ClassFile.of();
        byte[] changed =
                file.transformClass(
                        file.parse(original),
                        ClassTransform.transformingMethodBodies((code, element) -> {
                            if (element instanceof InvokeInstruction call && matches(call)) {
                                found.set(true);
                                write(defect, call, code);
                            } else {
                                code.with(element);
                            }
                        }));
        if (!found.get()) {
            throw new IllegalStateException(caller + " has no call of " + called);
        }
        return changed;
    }

    private void write(Defect defect, InvokeInstruction call, CodeBuilder code) {
        code.loadConstant(defect.title())
                .invokestatic(REPLACEMENTS, "chosen", CHOSEN_TYPE)
                .ifThenElse(
                        detour -> {
                            Method target = target();
                            detour.invokestatic(REPLACEMENTS, target.getName(), type(target));
                        },
                        straight -> straight.with(call));
    }

    private boolean matches(InvokeInstruction call) {
        String owner = call.owner().asSymbol().displayName();
        return called.equals(owner + "." + call.name().stringValue());
    }

    private Method target() {
        return Arrays.stream(Replacements.class.getMethods())
                .filter(method -> method.getName().equals(instead))
                .findFirst()
                .orElseThrow();
    }

    private static MethodTypeDesc type(Method target) {
        return MethodType.methodType(target.getReturnType(), target.getParameterTypes())
                .describeConstable()
                .orElseThrow();
    }
}
