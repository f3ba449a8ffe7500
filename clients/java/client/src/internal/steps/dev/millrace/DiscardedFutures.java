package dev.millrace;

import java.io.IOException;
import java.io.Serializable;
import java.lang.classfile.ClassFile;
import java.lang.classfile.Instruction;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.attribute.CodeAttribute;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.SerializedLambda;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * Detects a durable step whose code ends with a future that nobody waits for, as in {@code step ->
 * mailer.sendAsync()}. The compiler discards the future, so the step would succeed whatever becomes
 * of the mail. An overload that takes the future would make {@code step -> voidCall()} ambiguous,
 * so only the class file can tell.
 */
final class DiscardedFutures {
  static final String PROBLEM =
      "Its code or undo ends with a future that nobody waits for, so a failure would be lost. "
          + "Wait for it with join(), get() or block(), or assign it to 'var _' if it may outlive the step";

  /** Each lambda expression has a class of its own. Null until an instance was inspected. */
  private static final ClassValue<AtomicReference<Boolean>> FINDINGS =
      new ClassValue<>() {
        @Override
        protected AtomicReference<Boolean> computeValue(Class<?> type) {
          return new AtomicReference<>();
        }
      };

  private DiscardedFutures() {}

  /** False for null, for anything but a lambda or method reference, and without a class file. */
  static boolean endsWithOne(Serializable code) {
    return code != null
        && FINDINGS
            .get(code.getClass())
            .updateAndGet(known -> known == null ? Boolean.valueOf(inspect(code)) : known);
  }

  private static boolean inspect(Serializable code) {
    try {
      var describe = code.getClass().getDeclaredMethod("writeReplace");
      if (code.getClass().isSynthetic()
          && describe.trySetAccessible()
          && describe.invoke(code) instanceof SerializedLambda lambda) {
        var loader = code.getClass().getClassLoader(); // NOPMD - It has the code of the lambda.
        return discardedTypes(lambda, loader).stream().anyMatch(type -> isFuture(type, loader));
      }
      return false;
    } catch (ReflectiveOperationException | IOException e) {
      return false;
    }
  }

  private static List<ClassDesc> discardedTypes(SerializedLambda lambda, ClassLoader loader)
      throws IOException {
    var name = lambda.getImplMethodName();
    if (!name.startsWith("lambda$")) {
      return List.of(MethodTypeDesc.ofDescriptor(lambda.getImplMethodSignature()).returnType());
    }
    try (var file = loader.getResourceAsStream(lambda.getImplClass() + ".class")) {
      var methods =
          file == null
              ? List.<MethodModel>of()
              : ClassFile.of().parse(file.readAllBytes()).methods();
      return methods.stream()
          .filter(method -> method.methodName().equalsString(name))
          .flatMap(method -> method.code().stream())
          .flatMap(body -> discardedAtEnds((CodeAttribute) body))
          .toList();
    }
  }

  /** The types of the values that a method gets from a call and drops just before it returns. */
  private static Stream<ClassDesc> discardedAtEnds(CodeAttribute body) {
    var byOffset = new HashMap<Integer, Instruction>();
    var offset = 0;
    for (var element : body) {
      if (element instanceof Instruction instruction) {
        byOffset.put(offset, instruction);
        offset += instruction.sizeInBytes();
      }
    }
    var types = Stream.<ClassDesc>builder();
    byOffset.forEach(
        (at, instruction) -> {
          var after = at + instruction.sizeInBytes();
          if (instruction instanceof InvokeInstruction call
              && byOffset.get(after).opcode() == Opcode.POP) {
            var next = byOffset.get(after + 1);
            if (next instanceof BranchInstruction jump && jump.opcode() == Opcode.GOTO) {
              next = byOffset.get(body.labelToBci(jump.target()));
            }
            if (next.opcode() == Opcode.RETURN) {
              types.add(call.typeSymbol().returnType());
            }
          }
        });
    return types.build();
  }

  /** What is scheduled for later is meant to outlive the step. */
  private static boolean isFuture(ClassDesc described, ClassLoader loader) {
    if (!described.isClassOrInterface()) {
      return false;
    }
    var descriptor = described.descriptorString();
    try {
      var name = descriptor.substring(1, descriptor.length() - 1).replace('/', '.');
      var type = Class.forName(name, false, loader);
      return Futures.isPromise(type) && !ScheduledFuture.class.isAssignableFrom(type);
    } catch (ClassNotFoundException e) {
      return false;
    }
  }
}
