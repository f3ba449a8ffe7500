package dev.millrace;

import java.io.IOException;
import java.io.Serializable;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandleInfo;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.invoke.SerializedLambda;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Awaits the future in {@code step -> mailer.sendAsync()}. The compiler discards it, and an
 * overload that takes it would make {@code step -> voidCall()} ambiguous. So such a lambda, and no
 * other, runs as a copy that returns its last value.
 */
final class DroppedFutures {
  /**
   * What is known about the lambdas of one place in the code.
   *
   * @param describe gives the {@link SerializedLambda}; null if they drop no future
   * @param code returns the future; null if there is no way to get it
   */
  private record Site(Method describe, MethodHandle code) {}

  private static final Site HARMLESS = new Site(null, null);

  private static final ClassValue<AtomicReference<Site>> SITES =
      new ClassValue<>() {
        @Override
        protected AtomicReference<Site> computeValue(Class<?> type) {
          return new AtomicReference<>();
        }
      };

  private DroppedFutures() {}

  /** Whether the lambda drops a future that cannot be awaited. */
  static boolean isLost(Serializable lambda) {
    var site = lambda == null ? HARMLESS : siteOf(lambda);
    return site.describe() != null && site.code() == null;
  }

  /** Returns false, and runs nothing, unless the lambda has a future to await. */
  static boolean runAndAwait(Serializable lambda, Object... arguments) throws Exception {
    var site = siteOf(lambda);
    if (site.code() == null) {
      return false;
    }
    var form = (SerializedLambda) site.describe().invoke(lambda);
    var captured = IntStream.range(0, form.getCapturedArgCount()).mapToObj(form::getCapturedArg);
    Object future;
    try {
      future =
          site.code()
              .invokeWithArguments(Stream.concat(captured, Arrays.stream(arguments)).toList());
    } catch (Throwable e) { // NOPMD - It is thrown on.
      throw Futures.rethrown(e);
    }
    Futures.resultOf(future, null);
    return true;
  }

  private static Site siteOf(Serializable lambda) {
    return SITES
        .get(lambda.getClass())
        .updateAndGet(known -> known == null ? inspect(lambda) : known);
  }

  private static Site inspect(Serializable lambda) {
    try {
      var describe = lambda.getClass().getDeclaredMethod("writeReplace");
      if (!lambda.getClass().isSynthetic()
          || !describe.trySetAccessible()
          || !(describe.invoke(lambda) instanceof SerializedLambda form)) {
        return HARMLESS;
      }
      var loader = lambda.getClass().getClassLoader(); // NOPMD - It has the code of the lambda.
      var owner = Class.forName(form.getImplClass().replace('/', '.'), false, loader);
      var type = MethodType.fromMethodDescriptorString(form.getImplMethodSignature(), loader);
      var body =
          form.getImplMethodName().startsWith("lambda$")
              ? new LambdaBody(owner, form.getImplMethodName())
              : null;
      var dropped =
          (body == null
                  ? type
                  : MethodType.fromMethodDescriptorString(body.discardedCall(), loader))
              .returnType();
      // What is scheduled for later is meant to outlive the step.
      if (!Futures.isPromise(dropped) || ScheduledFuture.class.isAssignableFrom(dropped)) {
        return HARMLESS;
      }
      var isFuture =
          Future.class.isAssignableFrom(dropped) || CompletionStage.class.isAssignableFrom(dropped);
      return new Site(describe, isFuture ? codeOf(form, owner, type, body) : null);
    } catch (ReflectiveOperationException | IOException | RuntimeException | LinkageError e) {
      // It is no lambda, or its class file cannot be read. It runs as it is.
      return HARMLESS;
    }
  }

  /**
   * Null if the virtual machine refuses the copy, as for a lambda with several ends or of another
   * module.
   */
  private static MethodHandle codeOf(
      SerializedLambda form, Class<?> owner, MethodType type, LambdaBody body) throws IOException {
    var name = form.getImplMethodName();
    var isStatic = form.getImplMethodKind() == MethodHandleInfo.REF_invokeStatic;
    try {
      var lookup = MethodHandles.privateLookupIn(owner, MethodHandles.lookup());
      if (body == null) {
        return isStatic
            ? lookup.findStatic(owner, name, type)
            : lookup.findVirtual(owner, name, type);
      }
      if (inheritsProtected(owner, body)) {
        return null;
      }
      var returning =
          (isStatic ? type : type.insertParameterTypes(0, owner)).changeReturnType(Object.class);
      var copy =
          lookup.defineHiddenClass(
              body.copyAs(returning), true, MethodHandles.Lookup.ClassOption.NESTMATE);
      return copy.findStatic(copy.lookupClass(), name, returning);
    } catch (ReflectiveOperationException | LinkageError e) {
      return null;
    }
  }

  /** The copy is no subclass, so it would fail halfway at a protected member of another package. */
  private static boolean inheritsProtected(Class<?> owner, LambdaBody body) {
    return Stream.<Class<?>>iterate(
            owner, type -> type != null && type != Object.class, Class::getSuperclass)
        .filter(type -> !type.getPackageName().equals(owner.getPackageName()))
        .flatMap(
            type ->
                Stream.<Member>concat(
                    Arrays.stream(type.getDeclaredMethods()),
                    Arrays.stream(type.getDeclaredFields())))
        .anyMatch(
            member ->
                Modifier.isProtected(member.getModifiers()) && body.mentions(member.getName()));
  }
}
