/** The databases that an application can leave, by the name of the source's connector. */
import { driverAt } from "../connector/definition.ts";
import type { OpenMove } from "./move.ts";

interface KnownMove {
  /** The connector of the mirror. */
  readonly to: string;
  readonly load: () => Promise<{ readonly openMove: OpenMove }>;
}

export const moves: ReadonlyMap<string, KnownMove> = new Map([
  ["mysql", {
    to: "postgres",
    load: driverAt(new URL("./mysql/move.ts", import.meta.url)),
  }],
  ["postgres", {
    to: "postgres",
    load: driverAt(new URL("./postgres/move.ts", import.meta.url)),
  }],
]);
