/** The connectors that come with the package, by name. `drivers.ts` has the same names. */
import type { Role, Spec } from "../hosted/contract.ts";
import { generateSource } from "./generate/spec.ts";
import { logSink } from "./log/spec.ts";
import { postgresSink } from "./postgres/spec.ts";

export const specs: {
  readonly [name: string]: { readonly [role in Role]?: Spec };
} = {
  generate: { source: generateSource },
  log: { sink: logSink },
  postgres: { sink: postgresSink },
};
