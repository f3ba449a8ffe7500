# A broker in a container. deploy/ has files for a cluster. In a clone: docker build -t millrace . && docker run --name millrace -p 127.0.0.1:26500:26500 -p 127.0.0.1:8080:8080 -v millrace:/data millrace
# The packed files are the same for all architectures.
FROM --platform=$BUILDPLATFORM node:26-slim AS build
WORKDIR /src
COPY . .
RUN npm run pack

FROM node:26-slim
# RocksDB needs this library, and the slim image does not have it.
RUN apt-get update && apt-get install -y --no-install-recommends libatomic1 && rm -rf /var/lib/apt/lists/*
WORKDIR /opt/millrace
COPY --from=build /src/dist/npm /tmp/packages
RUN npm install --ignore-scripts --no-audit --no-fund \
      /tmp/packages/millrace-proto-*.tgz /tmp/packages/millrace-client-*.tgz /tmp/packages/millrace-broker-*.tgz \
      /tmp/packages/millrace-worker-*.tgz /tmp/packages/millrace-http-tasks-*.tgz /tmp/packages/millrace-mcp-*.tgz \
    && rm -r /tmp/packages /root/.npm \
    && mkdir /data && chown node /data
USER node
VOLUME /data
EXPOSE 26500 26502 8080 9600
ENV NODE_OPTIONS=--max-semi-space-size=64
# At its first start, a single broker writes users with random passwords and a certificate: docker cp millrace:/data/access .
# A cluster or a proxy needs the path of an access file here.
ENV MILLRACE_ACCESS=generated
# Asks with TLS if the port refuses plain HTTP (--management-tls on). The certificate is not checked: it is not made for 127.0.0.1.
HEALTHCHECK --start-period=30s CMD ["node", "-e", "const { env, exit } = process; const port = env.MILLRACE_MANAGEMENT_PORT || 9600 + 10 * (env.MILLRACE_PORT_OFFSET || 0); const ask = (scheme, otherwise) => require(scheme).get({ host: '127.0.0.1', port, path: '/health/ready', rejectUnauthorized: false }, (answer) => exit(answer.statusCode === 200 ? 0 : 1)).on('error', otherwise); ask('http', () => ask('https', () => exit(1)))"]
# The process gets SIGTERM itself: it answers what is committed and stops within seconds.
ENTRYPOINT ["node", "node_modules/@millrace/broker/bin/millrace.js"]
CMD ["broker", "--data-dir", "/data", "--host", "0.0.0.0"]
