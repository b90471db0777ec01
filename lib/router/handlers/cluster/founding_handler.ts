/** Serves `conveyor.cluster.Founding` for a member of a cluster that has founders. */
import type { FoundingMethods } from "../../../../proto/messages/cluster.ts";
import { routerUrl } from "../../../base/address_forms.ts";
import { invalidArgument } from "../../../base/errors.ts";
import type { Metadata } from "../../../core/cluster/consensus/metadata.ts";
import type { PeerGate } from "../../../core/cluster/consensus/peer_gate.ts";
import type { Handlers } from "../../../core/net/rpc/handler.ts";
import type { Presence } from "../../members/presence.ts";
import { nodesOf } from "./cluster_nodes.ts";

export function foundingHandlers(
  presence: Presence,
  metadata: Pick<Metadata<unknown>, "members" | "status">,
  gate: Pick<PeerGate, "storeOf">,
): Required<Handlers<FoundingMethods>> {
  return {
    greet: () => presence.greet(),
    join: async (request, { signal }) => {
      const { address } = request;
      if (routerUrl("address", address, "http") !== address) {
        throw invalidArgument("address", "must begin with its scheme", address);
      }
      const nodeId = await presence.steward.takeIn(request, signal);
      return {
        clusterId: presence.greet().clusterId,
        nodeId: BigInt(nodeId),
        nodes: nodesOf(metadata, gate),
      };
    },
  };
}
