name: Set up
description: Installs the .NET SDK and micromamba. build.sh installs everything else.
runs:
  using: composite
  steps:
    - run: git config --system --add safe.directory '*' # The checkout belongs to the host's user.
      shell: bash
    - uses: actions/setup-dotnet@v4
      with:
        global-json-file: global.json
    - uses: mamba-org/setup-micromamba@v2
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
