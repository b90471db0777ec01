/** Finds missing rights of a login without a change to any stream. */
import { deniedSubject, missingRight, type Nats } from "./connection.ts";
import { includes, overlaps } from "./subjects.ts";

/** Time for the answer to a request that tests a right. Without a refusal, the login has the right. */
const natsProbeMs = 1_000;

const userInfo = "$SYS.REQ.USER.INFO";

interface Permissions {
  readonly publish?: { readonly allow?: string[]; readonly deny?: string[] };
}

/** Throws FailedPrecondition if the login may not read the stream. */
export async function requireReadRights(
  nats: Nats,
  stream: string,
  filter: string,
): Promise<void> {
  const consumer = unusedConsumer(stream);
  const end = filter === ">" ? "" : `.${filter}`;
  await requireRight(nats, `STREAM.MSG.GET.${stream}`);
  await requireRight(nats, `CONSUMER.CREATE.${consumer}${end}`);
  await requireRight(nats, `CONSUMER.INFO.${consumer}`);
  await requirePullRight(nats, stream);
}

export function requirePullRight(nats: Nats, stream: string): Promise<void> {
  return requireRight(nats, `CONSUMER.MSG.NEXT.${unusedConsumer(stream)}`);
}

function unusedConsumer(stream: string): string {
  return `${stream}.conveyor-${crypto.randomUUID()}`;
}

/** Sends an empty request. Only for requests that then have no effect. */
async function requireRight({ core }: Nats, request: string): Promise<void> {
  try {
    await core.request(`$JS.API.${request}`, "", { timeout: natsProbeMs });
  } catch (error) {
    const denied = deniedSubject(error);
    if (denied) throw missingRight(denied);
  }
}

/**
 * Throws FailedPrecondition if the login may publish to nothing that one of the filters matches. A
 * trial message would reach subscribers, so this asks the server. Returns warnings.
 */
export async function checkPublishRights(
  { core }: Nats,
  filters: readonly string[],
): Promise<readonly string[]> {
  let permissions: Permissions | undefined;
  try {
    const answer = await core.request(userInfo, "", { timeout: natsProbeMs });
    permissions = answer.json<{ data?: { permissions?: Permissions } }>().data
      ?.permissions;
  } catch (error) {
    if (!deniedSubject(error)) return [];
    return [
      `Cannot check the right to publish to "${
        filters[0]
      }": add "${userInfo}" to the publish permissions of the NATS login`,
    ];
  }
  const { allow, deny } = permissions?.publish ?? {};
  for (const filter of filters) {
    if (
      allow?.every((each) => !overlaps(each, filter)) ||
      deny?.some((each) => includes(each, filter))
    ) throw missingRight(filter);
  }
  return [];
}
