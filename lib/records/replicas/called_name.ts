/** Names a registered service in the calls to one address, and makes its records wait while another service has that address. */
import { Code, quote, UnansweredError } from "../../base/errors.ts";
import type { CalledService } from "../../net/channel_pool.ts";
import {
  type AddressHolder,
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
  #signs: SignsOfLife | undefined;
  #isLooking = false;

  constructor(registered: RegisteredName, list: ListRegistrations | undefined) {
    this.#registered = registered;
    this.#list = list;
    this.#callAs(registered.name);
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
    );
  }

  /** The calls for a second name carry the server's own name. So the next holder of the address turns them away too. */
  async #look(holder: AddressHolder): Promise<void> {
    this.#isLooking = true;
    const listed = await this.#list?.();
    this.#isLooking = false;
    if (listed === undefined) return;
    this.#signs = signsAfterLook(this.#signs, this.#registered, holder, listed);
    if (isSecondName(this.#signs)) this.#callAs(holder.name);
  }

  #callAs(name: string): void {
    this.metadata = name === "" ? undefined : serviceMetadata(name);
    this.#signs = undefined;
  }
}
