type Hex = `0x${string}`;

/** An `eth_call` at a block's tag or hexadecimal number. It resolves to "0x" if the call reverts. */
export type ReadContract = (
  call: { readonly to: Hex; readonly data: Hex },
  block: string,
) => Promise<Hex>;
