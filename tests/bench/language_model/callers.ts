/** A function and two services that ask the API with the same code. None retries or keeps a pace by itself. */
import { Code, ConveyorError, serveTransform } from "@conveyor/grpc/connector";
import { messageOf } from "../../../lib/base/errors.ts";
import { TransformStatus } from "../../../proto/messages/transform.ts";
import { transformService } from "../../../proto/services.ts";
import {
  PlainServer,
  textOf,
  utf8,
} from "../../fixtures/services/plain_services.ts";
import { openRequestsMax } from "./jobs.ts";

/** Returns the settings of the stage. */
export type Caller = (
  host: string,
  owned: AsyncDisposableStack,
) => object | Promise<object>;

/** The function gets this code as text, so it may use only globals. */
async function ask(
  host: string,
  { prompt }: { readonly prompt: string },
): Promise<object> {
  const response = await fetch(`http://${host}/chat`, {
    method: "POST",
    headers: {
      authorization: "Bearer bench",
      "content-type": "application/json",
    },
    body: JSON.stringify({ messages: [{ content: prompt }] }),
  });
  if (!response.ok) {
    // The errors of the vendors' packages have these fields.
    const { status, headers } = response;
    throw Object.assign(new Error(await response.text()), { status, headers });
  }
  const { choices } = await response.json();
  return { answer: choices[0].message.content };
}

/** A service without the kit. A refusal fails its whole call, so the earlier answers of that call are lost. */
function plainService(host: string): PlainServer {
  const refuse = (error: unknown): never => {
    const isBusy = Object(error).status === 429;
    throw new ConveyorError(
      isBusy ? Code.ResourceExhausted : Code.Unknown,
      messageOf(error),
    );
  };
  return new PlainServer().add(transformService, {
    processBatch: async ({ inputBatch }) => ({
      results: await Array.fromAsync(inputBatch!.records, async (record) => {
        const json = await ask(host, JSON.parse(textOf(record))).catch(refuse);
        return {
          originalId: record.id,
          status: TransformStatus.Success,
          outputRecords: [{ ...record, payload: utf8(JSON.stringify(json)) }],
        };
      }),
    }),
  });
}

function stageAt({ url }: { readonly url: string }): object {
  return {
    transform: { url, load_balance: "least_connections" },
    parallelism: openRequestsMax,
    retry: { attempt_timeout: "2m" },
  };
}

export const callers: Readonly<Record<string, Caller>> = {
  function: (host) => ({
    function: {
      code:
        `export default async ({ json }) => ({ json: await (${ask})("${host}", json) });`,
      hosts: [host],
      concurrency: openRequestsMax,
      timeout: "2m",
    },
  }),
  kit: async (host, owned) => {
    const service = await serveTransform(
      async ({ json }) => ({ json: await ask(host, json) }),
      { address: "127.0.0.1:0" },
    );
    return stageAt(owned.use(service));
  },
  service: async (host, owned) =>
    stageAt(await owned.use(plainService(host)).listen()),
};
