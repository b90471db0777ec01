/** Goal: `on_error` decides about an uncaught exception in Python. Method: a fault in the manual's sink. */
import { python } from "../../fixtures/servers/grpc_python.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { LanguageProject } from "../../fixtures/services/language_project.ts";
import { leavesDeadRouter } from "./dead_router.ts";
import { failingHandlerSteps, plant, poison } from "./failing_handlers.ts";

testOrSkip(python.missing, "a sink in Python raises", async (t) => {
  using project = new LanguageProject(python);
  plant(
    project,
    "sink.py",
    "    return json.dumps",
    `    if payload == "${poison}": raise KeyError("a bug")\n`,
  );
  await project.generateStubs(".");
  await failingHandlerSteps(t, project);
});

testOrSkip(
  python.missing,
  "the producer in Python leaves a dead router",
  async () => {
    using project = new LanguageProject(python);
    await project.generateStubs(".");
    await leavesDeadRouter(project);
  },
);
