# Questions. Each node keeps its own, so each alert names a node. Each alert has a runbook in
# deploy/runbooks and a test in deploy/prometheus/tests.
groups:
  - name: quorate-questions
    rules:
      - alert: QuestionDisputed
        expr: questions{state=~"disputed|exhausted"} > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} has {{ $labels.state }} questions"
          description: "The node does not retry them. quorate status names them. See the votes: quorate tx NAME. Check your backend's value. Trustees whose value changes go first, and then the others: quorate ask NAME VALUE --attempt N"
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#QuestionDisputed"
      - alert: QuestionOverruled
        expr: questions{state="overruled"} > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} has questions whose result differs from its trustee's value"
          description: "Consumers may already act on those results. quorate status names the questions. Find out which value is right: quorate tx NAME. If the result is wrong, pause the consumers, and call the other trustees. Otherwise fix your backend."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#QuestionOverruled"
      # The limit is the node's setting, so that the alert agrees with quorate status.
      - alert: QuestionWaiting
        expr: questions_overdue > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} has questions that have waited long"
          description: "They have had no result for longer than questions.overdueAfterMs. quorate status names them. See which trustees are awaited: quorate tx NAME. Ask them to check their backends. Do not ask again under another name."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#QuestionWaiting"
      - alert: QuestionRecordedTwice
        expr: questions_recorded_twice > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}{{ $labels.instance }} has found questions with two records"
          description: "The contract holds records for two attempts of one question. quorate status names it. Treat it as a theft of keys: pause the consumers, and call the other trustees. Make sure that no consumer has acted on both records."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#QuestionRecordedTwice"
