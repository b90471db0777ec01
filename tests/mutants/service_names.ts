/** Bugs that let records reach a service that has taken the address of theirs. */
import type { Edit, Mutant } from "./mutant.ts";

const taken = "integration/addresses/taken_addresses";
const ofKit = "lib/sdk/own_calls";

function mutant(name: string, job: string, filter: string, edit: Edit): Mutant {
  return { name: `service names: ${name}`, job, filter, edits: [edit] };
}

export const serviceNameMutants: readonly Mutant[] = [
  mutant("a call has no header", taken, "another sink", {
    file: "lib/core/net/channel_pool.ts",
    from: "service?.metadata;\n    try {\n      const { message }",
    to: "undefined;\n    try {\n      const { message }",
  }),
  mutant("a pull has no header", taken, "a problem says", {
    file: "lib/core/pull/service_pulls.ts",
    from: "      registeredName: source.identity.name,\n",
    to: "",
  }),
  mutant("a refusal counts as any failure", taken, "a problem says", {
    file: "lib/core/replicas/called_name.ts",
    from: "if (holder === undefined) return thrown;",
    to: "if (thrown || !holder) return thrown;",
  }),
  mutant("the kit ignores the header", ofKit, "each method", {
    file: "lib/sdk/own_calls.ts",
    from: "        this.#check(call);\n",
    to: "",
  }),
  mutant(
    "another role is unimplemented",
    taken,
    "another role",
    {
      file: "lib/sdk/serve.ts",
      from: "  ownCalls?.addOtherRoles(service.name);\n",
      to: "",
    },
  ),
  mutant("a handler sees the header", ofKit, "cannot pass", {
    file: "lib/sdk/call_headers.ts",
    from: "name !== serviceHeader",
    to: 'name !== ""',
  }),
  mutant(
    "a live service is called by the holder's name",
    taken,
    "a problem says",
    {
      file: "lib/core/replicas/called_name.ts",
      from: "const name = quote(this.#name);",
      to:
        "const name = quote(this.#name); Object.assign(this, { metadata: serviceMetadata(holder) });",
    },
  ),
  mutant(
    "a sidecar forgets a name with its registration",
    "lib/sidecar/registered_names",
    "until it leaves",
    {
      file: "lib/sidecar/registered_names.ts",
      from: "this.of(serviceName, localEndpoint) ??",
      to: "",
    },
  ),
  mutant("a sidecar's own call has no header", taken, "a sidecar names", {
    file: "lib/router/replicas/replica_directory.ts",
    from: "registered ?? this.#channels.nameInPod?.(name, url)",
    to: "registered",
  }),
  mutant("a passed call has no header", taken, "a sidecar names", {
    file: "lib/sidecar/passed_calls.ts",
    from: "this.#channels.nameInPod?.(serviceName, url)",
    to: "undefined",
  }),
  mutant("a sidecar's pull has no header", taken, "in its pulls", {
    file: "lib/sidecar/pod_pulls.ts",
    from: "() => nameInPod(sourceId, url)",
    to: "() => undefined",
  }),
  mutant("a stage gives a taken address up", taken, "taken address loses", {
    file: "lib/core/flow/stages/stage_service.ts",
    from: "if (failure.isSetupFault) this.#awaitRepair();",
    to: "",
  }),
  mutant(
    "a passed refusal loses its holder",
    taken,
    "through a sidecar loses",
    {
      file: "lib/router/replicas/passed_call.ts",
      from: "      resetCode,\n      metadata,\n",
      to: "      resetCode,\n",
    },
  ),
];
