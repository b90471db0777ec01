/** Names a registered service in the calls to one address, and makes its records wait while another service has that address. */
import { systemClock } from "../../base/clock.ts";
import { Code, quote, UnansweredError } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import type { CalledService } from "../../net/channel_pool.ts";
import {
  type AddressHolder,
  callForOther,
  holderIn,
  serviceMetadata,
} from "../../net/service_header.ts";
import {
  isSecondName,
  type ListedRegistration,
  type RegisteredName,
  signsAfterLook,
  type SignsOfLife,
} from "./second_name.ts";

/** Resolves with the healthy registrations of the cluster, or with undefined if the leader does not answer. */
export type ListRegistrations = () => Promise<
  readonly ListedRegistration[] | undefined
>;

export class CalledName implements CalledService {
  metadata: CalledService["metadata"];
  readonly #registered: RegisteredName;
  readonly #list: ListRegistrations | undefined;
  readonly #own: CalledService["metadata"];
  /** When a call under the registered name has last succeeded. */
  #answeredMs: number | undefined;
  #signs: SignsOfLife | undefined;
  #isLooking = false;

  constructor(registered: RegisteredName, list: ListRegistrations | undefined) {
    this.#registered = registered;
    this.#list = list;
    this.metadata = this.#own = metadataOf(registered.name);
  }

  answered(sent: CalledService["metadata"]): void {
    if (sent !== this.#own) return;
    this.#answeredMs = systemClock.nowMs();
    this.#callAs(this.#registered.name);
  }

  errorFor(url: string, thrown: unknown): unknown {
    const holder = holderIn(thrown);
    if (holder === undefined) return thrown;
    const { name } = this.#registered;
    if (holder.name === name) this.#callAs(name);
    else if (!this.#isLooking) void this.#look(holder);
    // The service has not seen the records, so none of them can be at fault.
    return new UnansweredError(
      "unsent",
      Code.Unavailable,
      `Cannot call service ${quote(name)} at "${url}": service ${
        quote(holder.name)
      } has that address now`,
      { metadata: callForOther(holder).metadata },
    );
  }

  /** The calls for a second name carry the server's own name. So the next holder of the address turns them away too. */
  async #look(holder: AddressHolder): Promise<void> {
    this.#isLooking = true;
    const listed = await this.#list?.();
    this.#isLooking = false;
    if (listed === undefined) return;
    this.#signs = signsAfterLook(
      this.#signs,
      this.#registered,
      holder,
      listed,
      this.#answeredMs,
    );
    if (!isSecondName(this.#signs)) return;
    this.#callAs(holder.name);
    const { name, url } = this.#registered;
    log.info("Calling a service as a second name of another one", {
      service: name,
      server: holder.name,
      url,
    });
  }

  #callAs(name: string): void {
    this.metadata = name === this.#registered.name
      ? this.#own
      : metadataOf(name);
    this.#signs = undefined;
  }
}

function metadataOf(name: string): CalledService["metadata"] {
  return name === "" ? undefined : serviceMetadata(name);
}
