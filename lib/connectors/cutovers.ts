/** The databases that an application can leave, by the name of the source's connector. */
import { driverAt } from "./shared/contract/definition.ts";
import type { OpenMove } from "./shared/cutover/move.ts";

interface KnownMove {
  /** The connector of the mirror. */
  readonly to: string;
  readonly load: () => Promise<{ readonly openMove: OpenMove }>;
}

export const moves: ReadonlyMap<string, KnownMove> = new Map([
  ["mysql", {
    to: "postgres",
    load: driverAt(new URL("./mysql/cutover/move.ts", import.meta.url)),
  }],
  ["postgres", {
    to: "postgres",
    load: driverAt(new URL("./postgres/cutover/move.ts", import.meta.url)),
  }],
]);
