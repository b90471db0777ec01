/** Goal: services in Go need only the generated stubs. Method: the manual's services and commands. */
import { go } from "../../fixtures/servers/grpc_go.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { LanguageProject } from "../../fixtures/services/language_project.ts";
import { runPage, weatherSteps } from "./weather_steps.ts";

testOrSkip(go.missing, "the four services in Go", async (t) => {
  using project = new LanguageProject(go);
  await runPage(project);
  await weatherSteps(t, project);
});

testOrSkip(go.missing, "all stubs compile in a new module", async () => {
  using project = new LanguageProject(go);
  await project.shell.output("mv go.mod versions");
  await project.generateStubs(".");
  await project.shell.output(
    `rm -r source transform lookup sink producer; tail -n +4 versions >>go.mod
    go mod tidy; go build ./...`,
  );
});
