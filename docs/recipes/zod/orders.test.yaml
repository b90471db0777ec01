cases:
  - name: refuses an invalid email
    input:
      - json: { id: 1, email: ann@example.com }
      - json: { id: 2, email: bob }
    dead_letters:
      - { stage: check, reason: Invalid email }
    sinks:
      out:
        - json.id: 1
