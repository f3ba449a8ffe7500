package dev.millrace.spring;

import dev.millrace.Durations;
import java.time.Duration;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.env.Environment;

/**
 * Lets the {@code millrace.*} properties use Millrace's duration syntax, such as {@code 1h30m},
 * beside Spring's. A global converter would change the application's own properties too.
 */
final class DurationBinding extends AbstractBindHandler {
  private static final ConfigurationPropertyName PREFIX = ConfigurationPropertyName.of("millrace");

  private final Environment environment;

  DurationBinding(BindHandler parent, Environment environment) {
    super(parent);
    this.environment = environment;
  }

  /** Tries Spring's syntax first, so that what Spring can read keeps its meaning. */
  static Duration parse(String text) {
    try {
      return DurationStyle.detectAndParse(text);
    } catch (IllegalArgumentException e) {
      return Durations.parse(text).orElseThrow(() -> e);
    }
  }

  @Override
  public Object onFailure(
      ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error)
      throws Exception {
    var property = context.getConfigurationProperty();
    var isOurs = PREFIX.isAncestorOf(name) && Duration.class.equals(target.getType().resolve());
    if (isOurs && property != null) {
      return parse(environment.resolvePlaceholders(property.getValue().toString()));
    }
    return super.onFailure(name, target, context, error);
  }
}
