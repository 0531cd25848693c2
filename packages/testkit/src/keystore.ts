/** A version 3 keystore that is cheap to open. It holds Anvil's first account, which is public knowledge. */
export const TEST_KEYSTORE = {
  key: "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80",
  password: "c0rrect-horse-battery",
  file: {
    version: 3,
    id: "8a99f3f4-de45-49a3-b2b6-601f4e1f41b2",
    address: "f39fd6e51aad88f6f4ce6ab8827279cfffb92266",
    crypto: {
      cipher: "aes-128-ctr",
      cipherparams: {
        iv: "d6a6d1d7186d022fa8fa9bc3a3e9b9fb",
      },
      ciphertext: "f4a0b5e06345f8e8b90365de22f5c051776e51c96beee1fe949a5912dfc96b12",
      kdf: "scrypt",
      kdfparams: {
        dklen: 32,
        n: 2,
        r: 8,
        p: 1,
        salt: "a12baaa057f974ad95cbb288f3b22812c698b00373ef811e0cef16850d714dad",
      },
      mac: "11a7b94ac6cf5d4a7981266411c430ce29d8215633dd026969ca7646b7f8af3f",
    },
  },
} as const;
