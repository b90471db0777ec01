/** Sends one request to all other routers of the cluster at once. */
import { asConveyorError, Code, ConveyorError } from "../base/errors.ts";
import { forbiddenAddress } from "../base/permissions.ts";
import {
  expectedMembers,
  otherRouters,
  routerCallee,
  type RouterPlace,
} from "../core/cluster/consensus/other_routers.ts";
import { ChannelPool } from "../core/net/channel_pool.ts";
import type { SidecarQuestion } from "./ask_sidecars.ts";

export interface RouterAnswer {
  readonly nodeId: number;
  /** False if the cluster has no contact with the router. It then pulls from no source. */
  readonly isLive: boolean;
  readonly answer: Uint8Array | ConveyorError;
}

export async function askRouters(
  place: RouterPlace,
  { method, request, timeoutMs, dial, kept }: SidecarQuestion,
  signal: AbortSignal,
  { includeExpired = false } = {},
): Promise<readonly RouterAnswer[]> {
  const live = otherRouters(place);
  const urls = otherRouters(place, { includeExpired });
  await using own = new ChannelPool({
    ...dial,
    connectTimeoutMs: timeoutMs,
  });
  const channels = kept ?? own;
  const ask = async (
    url: string | undefined,
  ): Promise<RouterAnswer["answer"]> => {
    const obstacle = url === undefined
      ? "the cluster has no contact with it"
      : forbiddenAddress(url);
    if (obstacle) return new ConveyorError(Code.Unavailable, obstacle);
    const callee = routerCallee(place, url!);
    return await channels.call(callee, method, request, { signal, timeoutMs })
      .catch(asConveyorError);
  };
  return await Promise.all(
    expectedMembers(place).filter(({ id }) => id !== place.nodeId)
      .map(async ({ id }) => ({
        nodeId: id,
        isLive: live.has(id),
        answer: await ask(urls.get(id)),
      })),
  );
}
