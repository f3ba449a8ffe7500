/** Settings of V8's garbage collector for a server. */
import { setFlagsFromString } from 'node:v8';

/**
 * Makes V8 create all objects in the young generation, in every thread of this process.
 *
 * If most objects from one place in the code have lived long, V8 creates all later ones in the old generation
 * ("pretenuring"). One burst is enough for that, because its requests wait in the inbox. From then on, only full
 * collections free requests and their variables, about one each second under load.
 *
 * Call it after the start: with a changed flag, Node compiles its own modules anew, and they load half as fast.
 */
export function turnOffPretenuring(): void {
  setFlagsFromString('--no-allocation-site-pretenuring');
}
