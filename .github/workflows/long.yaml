# Each job draws a new seed, so a run can find a fault in a commit that has passed before.
name: long

on:
  schedule:
    - cron: "23 2 * * 1"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  long:
    uses: ./.github/workflows/parts.yaml
    with:
      run: long
