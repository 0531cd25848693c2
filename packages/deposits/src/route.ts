import type { Route } from "@quorate/chain-evm";

export function routeOf(settings: {
  readonly source: { readonly chainId: number; readonly address: string };
  readonly destination: { readonly chainId: number; readonly consumer: string };
}): Route {
  const { source, destination } = settings;
  return {
    sourceChainId: source.chainId,
    source: source.address,
    destinationChainId: destination.chainId,
    consumer: destination.consumer,
  };
}
