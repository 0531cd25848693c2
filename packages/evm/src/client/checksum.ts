import { getAddress } from "viem";

/** The address with its EIP-55 checksum casing, which reveals typing errors. */
export const withChecksum = (address: string): string => getAddress(address);
