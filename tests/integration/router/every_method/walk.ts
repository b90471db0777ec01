import type { Calls } from "./calls.ts";

/** Calls all methods of a service, in an order that matters. */
export interface Walk {
  readonly title: string;
  /** Calls go through one node, and the results are checked through another. `name` is unique to the walk. */
  readonly run: (here: Calls, there: Calls, name: string) => Promise<void>;
}
