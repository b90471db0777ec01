/** Reads the members from a store on which no node runs yet, without building the rest of the state. */
import { decodeConfChange } from "../raft/conf_change.ts";
import { decodeManifest } from "../store/manifest.ts";
import type { RaftStore } from "../store/store.ts";
import { Members } from "./members.ts";
import { decodeMembershipContext } from "./membership_context.ts";
import { decodeHead } from "./replicated_head.ts";
import { unframed } from "./snapshot_frames.ts";

/** The members at the end of the log. `levelMax` is the highest level that this version reads. */
export async function storedMembers(
  store: RaftStore,
  levelMax: number,
): Promise<Members> {
  const { view } = store, snapshot = view.snapshot();
  if (!snapshot?.index) return new Members();
  const chunks = unframed(store.readSnapshot(decodeManifest(snapshot.data)));
  const head = await decodeHead(chunks, levelMax).finally(() =>
    chunks.return()
  );
  const members = new Members(head.members), lastIndex = view.lastIndex();
  if (lastIndex === snapshot.index) return members;
  for (
    const entry of view.entries(snapshot.index + 1, lastIndex + 1, Infinity)
  ) {
    const change = decodeConfChange(entry);
    if (change === undefined) continue;
    members.apply(
      change,
      decodeMembershipContext(change.context)?.address ?? "",
    );
  }
  return members;
}
