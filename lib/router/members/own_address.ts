/**
 * Finds the address at which other nodes reach this one. A router that was started alone has none,
 * or one that is valid on its own machine only. It gets a good one just before the first other node
 * joins, as the request shows by which name the router is reached.
 */
import type { Metadata } from "../../core/cluster/consensus/metadata.ts";
import { isLoopback, routerForm } from "../../base/address_forms.ts";
import { asConveyorError, Code, ConveyorError } from "../../base/errors.ts";
import type { ReachablePort } from "../handlers/cluster/cluster_handler.ts";
import { anyHosts } from "./first_members.ts";

/** The data from which the address is derived. */
export interface AddressFacts {
  /** URL from the options; empty if not set. */
  readonly configured: string;
  /** Address on which the router listens for other nodes: `host:port`. */
  readonly raftAddr: string;
  /** URL of the new node. */
  readonly newcomer: string;
  /** Address to which its request was sent: `host:port`. */
  readonly calledAt: string;
  readonly useTls: boolean;
}

/**
 * A URL that the new node and later ones can dial. If there is none, FailedPrecondition says what
 * to do.
 */
export function addressFor(
  { configured, raftAddr, newcomer, calledAt, useTls }: AddressFacts,
): string {
  const scheme = useTls ? "https" : "http";
  const isNear = isLoopback(new URL(newcomer).hostname);
  const serves = (url: string): boolean => {
    const { hostname } = new URL(url);
    return !anyHosts.includes(hostname) && (isNear || !isLoopback(hostname));
  };
  if (configured !== "" && serves(configured)) return configured;
  const colon = raftAddr.lastIndexOf(":");
  const [host, port] = [raftAddr.slice(0, colon), raftAddr.slice(colon)];
  const listened = `${scheme}://${host}${port}`;
  if (!anyHosts.includes(new URL(listened).hostname)) {
    if (serves(listened)) return listened;
  } else if (routerForm.fits(calledAt)) {
    const called = new URL(`${scheme}://${calledAt}`).hostname;
    if (serves(`${scheme}://${called}${port}`)) {
      return `${scheme}://${called}${port}`;
    }
  }
  // The new node may run on this machine, although its address is for other machines.
  if (configured !== "") return configured;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot add the node at ${newcomer}: it could not reach this router, which it ` +
      `called at "${calledAt}" and which listens for other nodes at "${raftAddr}". Join ` +
      "through an address that other machines can dial, or restart this router with " +
      `--advertise-addr HOST${port}`,
  );
}

export interface OwnAddressParts {
  readonly nodeId: number;
  /** URL from the options; empty if not set. */
  readonly configured: string;
  readonly useTls: boolean;
  readonly metadata: Pick<Metadata<unknown>, "members" | "changeMembership">;
  /** Starts the listener for other nodes if needed. Resolves with `host:port`. */
  readonly listen: () => Promise<string>;
}

/** Keeps the address of one node. */
export class OwnAddress implements ReachablePort {
  readonly #parts: OwnAddressParts;

  constructor(parts: OwnAddressParts) {
    this.#parts = parts;
  }

  /** The address known to the cluster; empty while the router is alone. */
  get url(): string {
    const { nodeId, metadata } = this.#parts;
    return metadata.members.find(({ id }) => id === nodeId)?.address ?? "";
  }

  /**
   * Updates the address in the cluster after a restart with other options. Other nodes read it from
   * the log.
   */
  async announce(signal: AbortSignal): Promise<void> {
    const { configured } = this.#parts;
    if (configured === "" || !this.isAlone) return;
    await this.#change(configured, signal);
  }

  async openFor(
    newcomer: string,
    calledAt: string,
    signal: AbortSignal,
  ): Promise<void> {
    if (!this.isAlone && this.url !== "") return;
    const raftAddr = await this.#listen(newcomer);
    const facts = { ...this.#parts, raftAddr, newcomer, calledAt };
    await this.#change(addressFor(facts), signal);
  }

  get isAlone(): boolean {
    const { nodeId, metadata } = this.#parts;
    return metadata.members.every(({ id, removed }) =>
      removed || id === nodeId
    );
  }

  async #change(address: string, signal: AbortSignal): Promise<void> {
    if (address === this.url) return;
    const { nodeId, metadata } = this.#parts;
    // Adding a voter again keeps its vote and changes its address.
    const change = { type: "addNode", nodeId } as const;
    await metadata.changeMembership([change], address, signal);
  }

  async #listen(newcomer: string): Promise<string> {
    try {
      return await this.#parts.listen();
    } catch (cause) {
      const { code, message } = asConveyorError(cause);
      const advice = code === Code.PermissionDenied
        ? ""
        : ". Restart it with another --raft-addr";
      throw new ConveyorError(
        Code.FailedPrecondition,
        `Cannot add the node at ${newcomer}: this router cannot listen for other ` +
          `nodes. ${message}${advice}`,
        { cause },
      );
    }
  }
}
