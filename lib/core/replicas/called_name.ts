/** Names a registered service in its calls, and makes its records wait while another service has its address. */
import { Code, quote, UnansweredError } from "../../base/errors.ts";
import type { CalledService } from "../net/channel_pool.ts";
import {
  callForOther,
  holderIn,
  serviceMetadata,
} from "../net/service_header.ts";

export class CalledName implements CalledService {
  readonly metadata: CalledService["metadata"];
  readonly #name: string;

  constructor(name: string) {
    this.#name = name;
    this.metadata = name === "" ? undefined : serviceMetadata(name);
  }

  errorFor(url: string, thrown: unknown): unknown {
    const holder = holderIn(thrown);
    if (holder === undefined) return thrown;
    const name = quote(this.#name);
    // The service has not seen the records, so none of them can be at fault.
    return new UnansweredError(
      "unsent",
      Code.Unavailable,
      `Cannot call service ${name} at "${url}": another service has that address now. If ${name} is running, let it register an address of its own`,
      { metadata: callForOther(holder).metadata },
    );
  }
}
