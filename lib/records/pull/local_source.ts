/** A source inside of the router. It is not registered, and every router has its own replica. */
import type { ConveyorError } from "../../base/errors.ts";
import type { PullPorts } from "./source_pull.ts";

export interface LocalSource {
  readonly sourceId: string;
  /** Differs from the key of a source that replaces this one. */
  readonly key: string;
  /** Names the source in the log. */
  readonly url: string;
  /**
   * The number of partitions that the routers share. With "local", each router pulls its own
   * replica, as the partition with the number of its node.
   */
  readonly partitions: number | "local";
  /** Why the partitions are not known now. */
  readonly trouble: ConveyorError | undefined;
  readonly channels: PullPorts["channels"];
  /** Keeps the source open until a pull has ended. */
  keepUntil(ended: Promise<void>): void;
}
