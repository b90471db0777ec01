/** The transport between pods. As over gRPC, each node dials its peers' addresses, and the real gates judge both Hellos. */
import { asConveyorError } from "../../../lib/base/errors.ts";
import type {
  Admission,
  PeerGate,
} from "../../../lib/core/cluster/consensus/peer_gate.ts";
import type { TransportEvents } from "../../../lib/core/cluster/consensus/transport.ts";
import type { Process } from "../process.ts";
import { type Reachable, SimTransport } from "../sim_transport.ts";
import type { Up } from "./pod.ts";
import { podAt } from "./pod_network.ts";
import type { Site } from "./site.ts";

interface Stream {
  readonly up: Up;
  admission: Admission | undefined;
  isRefused: boolean;
}

interface Link {
  readonly pod: number;
  stream?: Stream | undefined;
}

const redialMs = 300;

export class PodTransport extends SimTransport {
  readonly #site: Site;
  readonly #process: Process;
  readonly #events: TransportEvents;
  readonly #gate: PeerGate;
  readonly #links: Map<number, Link>;

  constructor(
    site: Site,
    process: Process,
    events: TransportEvents,
    gate: PeerGate,
  ) {
    const links = new Map<number, Link>(), { network } = site;
    const podOf = (nodeId: number): number => links.get(nodeId)?.pod ?? 0;
    super(
      site.world,
      {
        send: (from, to, arrive) => network.send(from, podOf(to), arrive),
        isCut: (from, to) => network.isCut(from, podOf(to)),
        call: (from, to, target, work) =>
          network.call(from, podOf(to), target, work),
      },
      { reach: (nodeId) => endOf(links.get(nodeId)?.stream) },
      process,
      events,
      () => gate.answer(),
      () => {},
    );
    this.#site = site;
    this.#process = process;
    this.#events = events;
    this.#gate = gate;
    this.#links = links;
  }

  override setPeers(peers: ReadonlyMap<number, string>): void {
    super.setPeers(peers);
    this.#gate.runs.setDialled(peers.keys());
    for (const id of this.#links.keys()) {
      if (peers.has(id)) continue;
      this.#links.delete(id);
      this.#gate.expel(id);
    }
    for (const [id, address] of peers) {
      const link = { pod: podAt(address) };
      if (this.#links.get(id)?.pod === link.pod) continue;
      this.#links.set(id, link);
      this.#process.after(0, () => void this.#keepOpen(id, link));
    }
  }

  async #keepOpen(id: number, link: Link): Promise<void> {
    while (this.#links.get(id) === link) {
      if (!isOpen(link.stream)) {
        link.stream = await this.#dial(id, link.pod).catch(() => undefined);
      }
      await this.#process.pauseFor(redialMs);
    }
  }

  async #dial(id: number, pod: number): Promise<Stream> {
    const site = this.#site, hello = this.#gate.hello("messages");
    const take = (up: Up) => {
      const admission = up.gate.admitIfBelieved(hello, "messages");
      const stream: Stream = { up, admission, isRefused: false };
      if (admission === undefined) {
        up.gate.admitLater(hello, "messages", new AbortController().signal)
          .then(
            (admission) => stream.admission = admission,
            () => stream.isRefused = true,
          );
      }
      return { stream, answer: up.gate.answer() };
    };
    const { stream, answer } = await site.network.call(
      this.#process,
      pod,
      () => site.pod(pod)?.up,
      (up) => Promise.try(take, up),
    ).catch((error) => {
      this.#events.refused(id, asConveyorError(error));
      throw error;
    });
    this.#gate.admitAnswer(answer, id);
    site.streams++;
    return stream;
  }
}

function isOpen(stream: Stream | undefined): boolean {
  return stream !== undefined && stream.up.process.alive && !stream.isRefused &&
    !stream.admission?.isEnded;
}

/** The node that reads a stream. Its gate has admitted the sender already. */
function endOf(stream: Stream | undefined): Reachable | undefined {
  if (!stream?.admission || !isOpen(stream)) return undefined;
  const { up } = stream;
  const peer: Reachable["peer"] = {
    admit: () => {},
    receive: (messages) => isOpen(stream) && up.peer.receive(messages),
    receiveSnapshot: (manifest) => up.peer.receiveSnapshot(manifest),
    snapshotReceived: (message, manifest) =>
      up.peer.snapshotReceived(message, manifest),
  };
  return { ...up, peer, heard: new Map() };
}
