/**
 * Sends the messages of a node to the others. Snapshots use their own connection, and messages that
 * contain only the commit index leave a moment later.
 */
import type { Message } from "../raft/types.ts";
import type { Scheduler } from "../../../base/scheduler.ts";
import { decodeManifest } from "../store/manifest.ts";
import type { RaftStore } from "../store/store.ts";
import { CommitNotices } from "./commit_notices.ts";
import type { RaftTransport } from "./transport.ts";

/** The outgoing messages of one node. */
export class Outbox {
  readonly #transport: RaftTransport;
  readonly #store: Pick<RaftStore, "readSnapshot">;
  readonly #notices: CommitNotices;

  constructor(
    transport: RaftTransport,
    store: Pick<RaftStore, "readSnapshot">,
    scheduler: Scheduler,
  ) {
    this.#transport = transport;
    this.#store = store;
    this.#notices = new CommitNotices(
      scheduler,
      (messages) => transport.send(messages),
    );
  }

  send(messages: readonly Message[]): void {
    if (messages.length === 0) return;
    const sendable = messages.filter(({ type }) => type !== "MsgSnap");
    this.#transport.send(this.#notices.delay(sendable));
    for (const message of messages) {
      if (message.type === "MsgSnap") this.#sendSnapshot(message);
    }
  }

  /** Replaces the addresses of the other nodes. */
  setPeers(peers: ReadonlyMap<number, string>): void {
    this.#transport.setPeers(peers);
  }

  /** Ends all streams and drops delayed messages. Idempotent. */
  async close(): Promise<void> {
    this.#notices.close();
    await this.#transport.close();
  }

  #sendSnapshot(message: Message): void {
    const manifest = decodeManifest(message.snapshot!.data);
    this.#transport.sendSnapshot(
      message,
      manifest,
      (from) => this.#store.readSnapshot(manifest, from),
    );
  }
}
