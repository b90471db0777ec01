# This test calls model.py, so start that first.
cases:
  - name: describes an image
    input:
      - text: media/line.pbm
    sinks:
      save:
        - json: { path: media/line.pbm, bytes: 13 }
