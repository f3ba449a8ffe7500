package dev.millrace.spring;

import java.lang.reflect.Method;
import java.util.Arrays;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.interceptor.AsyncExecutionInterceptor;

/**
 * An {@code @Async} method without a result would return before its work is done, and hide a
 * failure. Each job has a thread already, so such a method runs there.
 */
final class AsyncMethods {
  private AsyncMethods() {}

  /** Returns the bean with all its advice, such as transactions, except that of {@code @Async}. */
  static Object synchronous(Object bean, Method method) {
    if (method.getReturnType() != void.class
        || !(bean instanceof Advised proxy)
        || Arrays.stream(proxy.getAdvisors()).noneMatch(AsyncMethods::isAsync)) {
      return bean;
    }
    var factory = new ProxyFactory(proxy.getProxiedInterfaces());
    factory.setTargetSource(proxy.getTargetSource());
    factory.setProxyTargetClass(proxy.isProxyTargetClass());
    factory.setExposeProxy(proxy.isExposeProxy());
    Arrays.stream(proxy.getAdvisors()).filter(one -> !isAsync(one)).forEach(factory::addAdvisor);
    return factory.getProxy(bean.getClass().getClassLoader());
  }

  private static boolean isAsync(Advisor advisor) {
    return advisor.getAdvice() instanceof AsyncExecutionInterceptor;
  }
}
