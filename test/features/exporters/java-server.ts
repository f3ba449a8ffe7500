/** What the servers that are written in Java share. */
import { fetchLibraries } from '../../support/maven-libraries.ts';

/** They run for a minute, so a fast start counts more than fast code. */
export const JAVA_FLAGS = ['-Xmx512m', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'];

/** The class path of packages. `variable`: an environment variable with a folder that has them. */
export async function librariesOf(folder: string, variable: string, coordinates: readonly string[]): Promise<string> {
  const given = process.env[variable];
  return given === undefined ? fetchLibraries(folder, coordinates) : `${given}/*`;
}
