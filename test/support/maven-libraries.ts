/** Fetches Java packages for servers that tests start. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runProgram } from '../features/exporters/target.ts';

/** Puts packages (`group:name:version`) and what they need from Maven Central below a folder, and returns their class path. */
export async function fetchLibraries(folder: string, coordinates: readonly string[]): Promise<string> {
  const dependencies = coordinates.map((one) => {
    const [groupId, artifactId, version] = one.split(':');
    return `<dependency><groupId>${groupId}</groupId><artifactId>${artifactId}</artifactId><version>${version}</version></dependency>`;
  });
  writeFileSync(
    join(folder, 'pom.xml'),
    `<project><modelVersion>4.0.0</modelVersion><groupId>t</groupId><artifactId>t</artifactId><version>1</version><dependencies>${dependencies.join('')}</dependencies></project>`,
  );
  await runProgram('mvn', ['-q', 'dependency:copy-dependencies', '-DoutputDirectory=lib'], { cwd: folder });
  return `${join(folder, 'lib')}/*`;
}
