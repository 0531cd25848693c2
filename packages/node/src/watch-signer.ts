import type { Clock, Logger, RemoteCertificateSigner } from "@quorate/core/ports";

const PROBE_MS = 30_000;

/** Probes a remote signer until aborted, so that an outage shows before a result waits for it. */
export async function watchSigner(
  signer: RemoteCertificateSigner,
  { clock, logger, signal }: { clock: Clock; logger: Logger; signal: AbortSignal },
): Promise<void> {
  while (!signal.aborted) {
    await signer.probe({ signal }).catch((error: unknown) => {
      if (!signal.aborted)
        logger.warn("the remote signer fails its check: see the setting evmSigner", { error });
    });
    // `sleep` rejects only when the signal aborts.
    await clock.sleep(PROBE_MS, { signal }).catch(() => {});
  }
}
