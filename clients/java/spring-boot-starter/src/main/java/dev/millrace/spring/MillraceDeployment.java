package dev.millrace.spring;

import com.google.protobuf.ByteString;
import dev.millrace.MillraceClient;
import dev.millrace.contract.gateway.Resource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.io.support.ResourcePatternResolver;

/** Deploys files when the application starts, before it works on jobs. */
final class MillraceDeployment implements SmartLifecycle {
  private final List<String> patterns;
  private final MillraceClient client;
  private final ResourcePatternResolver resources;
  private volatile boolean isRunning;

  MillraceDeployment(
      List<String> patterns, MillraceClient client, ResourcePatternResolver resources) {
    this.patterns = patterns;
    this.client = client;
    this.resources = resources;
  }

  @Override
  public void start() {
    // Together, because a process finds forms and decisions with the binding "deployment" only in
    // its own one. A file that several patterns match counts once.
    var files = new LinkedHashMap<URI, Resource>();
    for (var pattern : patterns) {
      try {
        for (var found : resources.getResources(pattern)) {
          var content = ByteString.copyFrom(found.getContentAsByteArray());
          var file = Resource.newBuilder().setName(found.getFilename()).setContent(content);
          files.put(found.getURI().normalize(), file.build());
        }
      } catch (IOException e) {
        throw new UncheckedIOException("expected files for millrace.deploy, but " + e, e);
      }
    }
    if (!files.isEmpty()) {
      client.deployAll(List.copyOf(files.values()));
    }
    isRunning = true;
  }

  @Override
  public void stop() {
    isRunning = false;
  }

  @Override
  public boolean isRunning() {
    return isRunning;
  }

  @Override
  public int getPhase() {
    return JobWorkers.PHASE - 1;
  }
}
