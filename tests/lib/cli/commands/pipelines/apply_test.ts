import { assert, assertEquals, assertRejects } from "@std/assert";
import { AdminClient } from "../../../../../lib/pipelines/apply/admin_client.ts";
import { JointClient } from "../../../../../lib/pipelines/apply/joint_client.ts";
import type { Call } from "../../../../../lib/cli/command.ts";
import { pipelineType } from "../../../../../lib/pipelines/files/pipeline_file.ts";
import { apply } from "../../../../../lib/cli/commands/pipelines/apply.ts";
import { writeForm } from "../../../../../clients/forms/write_form.ts";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import type { Transport } from "../../../../../lib/core/net/transport.ts";
import { codecOf } from "../../../../../proto/codec.ts";
import { pipelineConfig } from "../../../../fixtures/flow/pipelines.ts";

Deno.test("apply does not try further pipelines once no router answers", async () => {
  const codec = codecOf<object>(pipelineType);
  const forms = ["a", "b"].map((id) =>
    writeForm(pipelineType, codec.decode(codec.encode(pipelineConfig({ id }))))
  );
  let asked = 0;
  const transport: Partial<Transport> = {
    unary: () => {
      asked++;
      return Promise.reject(new ConveyorError(Code.Unavailable, "gone"));
    },
    close: () => Promise.resolve(),
  };
  const call = {
    words: [],
    flags: { texts: () => ["-"], isSet: () => false },
    session: {
      admin: () => new AdminClient(transport as Transport),
      joint: () => new JointClient(transport as Transport),
    },
    read: () => JSON.stringify(forms),
    fail: (error: unknown) => assert(false, `${error}`),
  };
  await assertRejects(
    () => apply(call as unknown as Call),
    ConveyorError,
    "gone",
  );
  assertEquals(asked, 1);
});
