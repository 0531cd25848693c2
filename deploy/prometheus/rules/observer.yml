# Observers. Each alert has a runbook in deploy/runbooks and a test in deploy/prometheus/tests.
groups:
  - name: quorate-observer
    rules:
      # An hour is about four times Ethereum's time to finality. Raise it for a slower chain.
      - alert: ObserverLagging
        expr: |
          label_replace(up{job="quorate-observer"} == 0, "cause", "down", "", "")
            or label_replace(observer_lag_seconds > 120, "cause", "behind", "", "")
            or label_replace(observer_block_age_seconds > 3600, "cause", "old block", "", "")
            or label_replace(observer_oldest_open_seconds > 3600, "cause", "open event", "", "")
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The observer {{ $labels.instance }} lags: {{ $labels.cause }}"
          description: "Events wait for this trustee's vote, or for their result. Read the failing checks at the observer's /ready."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ObserverLagging"
      - alert: AdapterMisconfigured
        expr: |
          label_replace(observer_adapter_faults > 0, "cause", "a check fails", "", "")
            or label_replace(observer_adapter_check_age_seconds > 3600, "cause", "not checked", "", "")
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The adapter of {{ $labels.instance }} may not protect its application: {{ $labels.cause }}"
          description: "The application may no longer require the adapter for every origin, beside another verifier. Tell the application's owner. The details are shown by: quorate doctor --config observer.json"
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#AdapterMisconfigured"
      - alert: ObserverEndpointFaulty
        expr: |
          increase(observer_endpoint_faults_total{kind="failed"}[1m]) > 0
            or increase(observer_endpoint_faults_total{kind="contradicted"}[1h]) > 0
            or increase(observer_events_total{step="recovered"}[1h]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}A source endpoint of {{ $labels.instance }} is faulty"
          description: "It keeps failing, has contradicted the others, or has omitted logs. The observer's log says which. Replace it in source.rpcUrls."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ObserverEndpointFaulty"
      # Not by increase(): a conflict may come before the first scrape.
      - alert: ObserverConflict
        expr: observer_conflicts_total > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The observer {{ $labels.instance }} has seen two different hashes for one event"
          description: "Its endpoints are wrong, or the cluster has decided a false value. Compare the event's log at other endpoints now."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ObserverConflict"
      - alert: PaymentRefuted
        expr: observer_watch_refuted > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The source refutes a payment or hold of the guard, according to {{ $labels.instance }}"
          description: "Treat the keys of t trustees as stolen. Make sure that the guard is paused, and call its owner. See: quorate guard check"
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#PaymentRefuted"
      - alert: GuardPaused
        expr: observer_watch_guard_paused == 1
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The guard that {{ $labels.instance }} watches is paused"
          description: "Ask why the guard was paused. Its owner must rule out a theft before it resumes. See: quorate guard status"
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#GuardPaused"
      - alert: WatchLagging
        expr: |
          label_replace(observer_watch_lag_seconds > 120, "cause", "behind", "", "")
            or label_replace(observer_watch_oldest_unverified_seconds > 900, "cause", "unverified", "", "")
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The watch of {{ $labels.instance }} lags: {{ $labels.cause }}"
          description: "It would notice a theft late, and a hold that is unverified at half of its delay can make it pause the guard. Read the failing checks at the observer's /ready."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#WatchLagging"
      - alert: WatchCannotPause
        expr: observer_watch_can_pause == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The watch of {{ $labels.instance }} would be unable to pause the guard"
          description: "Its guardian is not armed, lacks funds or can't sign. Read the checks 'watch guardian' and 'watch pause' at the observer's /ready."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#WatchCannotPause"
      # The watch itself waits two minutes before it calls itself blind. An observer that is down
      # has no gauges, so its last ones say that it had a watch.
      - alert: WatchBlind
        expr: |
          observer_watch_blind == 1
            or last_over_time(observer_watch_blind[7d]) and on (quorate_cluster, job, instance) max_over_time(up[2m]) == 0
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The watch of {{ $labels.instance }} is blind"
          description: "A theft could go unseen. The watch's operator finds the cause with: quorate doctor --config observer.json"
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#WatchBlind"
      - alert: WatchDoesNotCount
        expr: observer_watch_counts == 0 unless observer_watch_blind == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The watch of {{ $labels.instance }} is unhealthy"
          description: "The watch would stop a theft late, or not at all. The watch's operator finds the cause with: quorate doctor --config observer.json"
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#WatchDoesNotCount"
      - alert: GuardChangeAnnounced
        expr: observer_watch_announcements > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The owner has announced a change of the guard that {{ $labels.instance }} watches"
          description: "Ask the guard's owner whether it meant this call. If not, its keys are stolen, and it must revoke the call."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#GuardChangeAnnounced"
      - alert: DangerousGuardChange
        expr: observer_watch_dangerous_announcements > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The owner has announced a dangerous change of the guard that {{ $labels.instance }} watches"
          description: "Call the guard's owner now. If it did not announce this call, its keys are stolen, and all funds are at risk once the call is ready."
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#DangerousGuardChange"
      - alert: WatchCannotApprove
        expr: observer_watch_can_approve == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The watch of {{ $labels.instance }} cannot approve holds"
          description: "Large payments wait until enough watches approve. Each watch's operator finds the cause with: quorate doctor --config observer.json"
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#WatchCannotApprove"
      # During a theft, it is right that approvals are missing.
      - alert: ApprovalsMissing
        expr: observer_watch_approval_missing == 1 unless ignoring (guardian) observer_watch_refuted > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}A hold lacks the approval of guardian {{ $labels.guardian }}, according to {{ $labels.instance }}"
          description: "Rule out a forged hold with quorate guard check. Then ask the named guardians to run: quorate doctor --config observer.json"
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#ApprovalsMissing"
      # During a theft, funds would go to the thief. An owner's withdrawal is not a trend, so on an
      # approval guard the payments must explain a falling balance.
      - alert: GuardLowBalance
        expr: |
          (label_replace(observer_guard_low == 1, "cause", "low", "", "")
            or label_replace(predict_linear(observer_guard_balance[6h], 86400) < 0 and observer_guard_balance offset 1h
              unless (4 * increase(observer_guard_paid_total[6h]) < observer_guard_balance
                and 24 * increase(observer_guard_paid_total[1h]) < observer_guard_balance
                and ignoring (asset) observer_watch_can_approve >= 0), "cause", "falling", "", ""))
            unless ignoring (asset, cause) observer_watch_refuted > 0
            or label_replace(observer_guard_funds_age_seconds > 900, "cause", "unread", "", "")
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ with $labels.quorate_cluster }}[{{ . }}] {{ end }}The guard that {{ $labels.instance }} watches may run out of funds: {{ $labels.cause }}"
          description: "Deposits wait once it is empty. Fund the guard, unless its holds are forged. See: quorate guard status"
          runbook_url: "{{ or $externalLabels.quorate_url $externalURL }}/runbooks#GuardLowBalance"
