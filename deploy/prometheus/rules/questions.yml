# Questions. Each node keeps its own, so an alert names a node or a trustee. Each has a runbook in
# deploy/runbooks and a test in deploy/prometheus/tests.
groups:
  - name: quorate-questions
    rules:
      # It goes by age and has no `for`, because brief disputes can overlap without end.
      - alert: QuestionDisputed
        expr: questions_oldest_dispute_seconds > 300 or questions{state="exhausted"} > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} has {{ $labels.state }} questions"
          description: "quorate status names them. An exhausted question needs a new name. Otherwise the values have differed for five minutes. See who has which value: quorate status NAME. If yours is wrong, correct it: quorate ask NAME VALUE --replace. If it is right, and the dissenter does not correct its own: quorate questions confirm NAME"
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#QuestionDisputed"
      - alert: QuestionOverruled
        expr: questions{state="overruled"} > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} has questions whose result differs from its trustee's value"
          description: "Consumers may already act on those results. quorate status names the questions. Find out which value is right: quorate status NAME. If the result is wrong, pause the consumers, and call the other trustees. Otherwise fix your backend, and correct its value: quorate ask NAME VALUE --replace"
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#QuestionOverruled"
      # The limit is the node's setting, so that the alert agrees with quorate status.
      - alert: QuestionWaiting
        expr: questions_overdue > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} has questions that have waited long"
          description: "They have had no result for longer than questions.overdueAfterMs. quorate status names them. See what each waits for: quorate status NAME. Ask the trustees that it names to check their backends and nodes. Do not ask again under another name."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#QuestionWaiting"
      - alert: QuestionRecordedTwice
        expr: questions_recorded_twice > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} has found questions with two records"
          description: "The contract holds records for two attempts of one question. quorate status names it. Treat it as a theft of keys: pause the consumers, and call the other trustees. Make sure that no consumer has acted on both records."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#QuestionRecordedTwice"
      - alert: QuestionExpired
        expr: questions{state="expired"} > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} has questions that expired without a result"
          description: "The node no longer votes on them. quorate status names them. See who has a value: quorate status NAME. To resume the question, ask it again. To give it up: quorate questions withdraw NAME. Do not ask again under another name."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#QuestionExpired"
      # One alert for a trustee, however many nodes and questions show it.
      - alert: TrusteeDisagrees
        expr: |
          count by (quorate_cluster, node) (
            trustee_differing_results > 0 or time() - (trustee_outlier_since_timestamp_seconds > 0) > 300
          )
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.node }} disagrees with the other trustees"
          description: "Its value has differed from t equal ones, or from a result. quorate status names the questions. Compare the values: quorate status NAME. If a result is wrong, pause the consumers, and call the other trustees. Otherwise that trustee fixes its backend, and corrects its values: quorate ask NAME VALUE --replace"
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#TrusteeDisagrees"
      # A trustee may misbehave towards one node only, so one node's report is enough.
      - alert: PreVotesFaulty
        expr: count by (quorate_cluster, node) (trustee_pre_votes_faulty == 1)
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.node }} sends faulty pre-votes"
          description: "A node reports that the trustee floods it, keeps changing a value, sends malformed messages, or never lets it catch up. quorate status at that node says which. Ask that trustee's operator to check its backend and its node. If the fault goes on, propose a charter without the trustee."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#PreVotesFaulty"
