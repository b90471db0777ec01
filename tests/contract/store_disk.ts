/** What the tests of a RaftStore start from. */
import type {
  FirstSnapshot,
  NodeIdentity,
  RaftStore,
} from "../../lib/core/cluster/store/store.ts";
import { confOf, fill } from "../fixtures/store/store_jobs.ts";

/** A disk whose store can be opened several times. */
export interface StoreDisk extends AsyncDisposable {
  open(identity: NodeIdentity, first?: FirstSnapshot): Promise<RaftStore>;
}

export const identity: NodeIdentity = { clusterId: "test", nodeId: 1 };
export const first: FirstSnapshot = {
  confState: confOf(1, 2, 3),
  chunks: [fill(10, 1), fill(100_000, 2)],
};
export type Test = (
  what: string,
  body: (disk: StoreDisk) => Promise<void>,
) => void;
