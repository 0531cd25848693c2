// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

/// @title QuorateRecorder256: one 256-bit value per key, written once, signed by a threshold of trustees.
/// @notice The recorder of clusters with `valueBits` 256. Anyone may deliver results, and a key keeps its first value.
/// It has no owner, callback, pause or upgrade, and holds no ether. Consumers read it.
/// @dev Keys, charters, anchors and calls are those of QuorateRecorder, whose frozen source can't be inherited.
/// A key is computed off chain as
///   keccak256(abi.encode(keccak256("quorate/record/v1"), clusterId, txId))
/// with clusterId and txId as strings.
/// Signatures are by EIP-712 (name "Quorate", version "1"). A malleable one does no harm: nothing is identified by it.
/// Each cluster's address follows from this contract's bytecode, so only comments may ever change here.
contract QuorateRecorder256 {
    /// @dev Who decides, and by which rules. Known by its fingerprint, the EIP-712 hash of this struct, and sent along
    /// with each call: one stored word is cheaper than one a signer.
    struct Charter {
        uint64 epoch;
        /// The fingerprint of the charter before; of the first one a random word.
        bytes32 previous;
        uint64 threshold;
        /// Ascending, none zero.
        address[] signers;
        /// Hash of what only the trustees read.
        bytes32 document;
        /// Last second in which `advance` takes it.
        uint64 validUntil;
    }

    struct Signature {
        bytes32 r;
        bytes32 s;
        uint8 v;
    }

    /// @dev What readers get. `set` is needed because 0 is a legal value and block 0 a legal block.
    struct Record {
        uint256 value;
        uint64 blockNumber;
        bool set;
    }

    /// @dev One storage slot, which is all that an amount or an address needs. A larger value lies in `_large`.
    struct Stored {
        uint176 small;
        uint64 blockNumber;
        bool set;
        bool isLarge;
    }

    /// @notice The width of a value.
    uint256 public constant VALUE_BITS = 256;

    /// @notice Most keys in one call. Above it the gas per key stops falling.
    uint256 public constant MAX_BATCH = 200;

    /// @notice Most signers of a charter.
    uint256 public constant MAX_SIGNERS = 100;

    /// @notice How long a replaced charter's results are still taken: what was signed before the change gets through.
    uint256 public constant GRACE = 1 days;

    bytes32 private constant DOMAIN_TYPE =
        keccak256("EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)");
    bytes32 private constant CHARTER_TYPE = keccak256(
        "Charter(uint64 epoch,bytes32 previous,uint64 threshold,address[] signers,bytes32 document,uint64 validUntil)"
    );
    bytes32 private constant RESULTS_TYPE =
        keccak256("Results(bytes32 charter,bytes32[] keys,uint64[] values)");
    bytes32 private constant WIDE_RESULTS_TYPE =
        keccak256("Results(bytes32 charter,bytes32[] keys,uint256[] values)");
    bytes32 private constant ANCHOR_TYPE = keccak256("Anchor(bytes32 charter,uint64 size,bytes32 root)");

    uint64 private _epoch;

    /// @dev When that epoch began, in seconds since the Unix epoch.
    uint64 private _since;

    /// @notice The size of the last ledger checkpoint that was anchored, and its root.
    uint64 public anchoredSize;
    bytes32 public anchoredRoot;

    /// @notice Every charter that ever was in force, by its fingerprint.
    mapping(uint64 epoch => bytes32 fingerprint) public charterAt;

    mapping(bytes32 key => Stored) private _records;
    mapping(bytes32 key => uint256 value) private _large;

    /// @notice A key got its value. Emitted at most once per key, ever.
    event Recorded(bytes32 indexed key, uint256 value);

    /// @notice A key already had a value; the new one was refused. The same value is harmless: anybody may deliver.
    event Duplicate(bytes32 indexed key, uint256 standing, uint256 refused);

    /// @notice Another charter is in force.
    event Advanced(uint64 indexed epoch, bytes32 fingerprint);

    /// @notice A checkpoint of the ledger was anchored.
    event Anchored(uint64 indexed size, bytes32 root);

    error EmptyBatch();
    error LengthMismatch(uint256 keys, uint256 values);
    error BatchTooLarge(uint256 given, uint256 max);
    error CharterNotInForce(bytes32 fingerprint);
    error WrongEpoch(uint64 given, uint64 expected);
    error WrongPrevious(bytes32 given, bytes32 expected);
    error Expired(uint64 validUntil, uint256 nowSeconds);
    error BadThreshold(uint64 threshold, uint256 signers);
    error SignersNotAscending(uint256 index);
    error UnknownSigner(uint256 index);
    error TooFewSignatures(uint256 given, uint256 needed);
    error AnchorNotGrowing(uint64 given, uint64 standing);

    /// @param first The charter of epoch 1; whoever trusts this contract compares its fingerprint.
    constructor(Charter memory first) {
        if (first.epoch != 1) revert WrongEpoch(first.epoch, 1);
        _checkForm(first.threshold, first.signers);
        _putInForce(1, _fingerprint(first));
    }

    /// @notice Puts the next charter in force. Anybody may bring it; the first complete one counts.
    /// @param current The charter in force.
    /// @param next Its successor.
    /// @param signatures By signers of `current`, in their order: its threshold, or more than half of them if that is more.
    function advance(Charter calldata current, Charter calldata next, Signature[] calldata signatures)
        external
    {
        bytes32 standing = _standing(current);
        uint64 expected = _epoch + 1;
        if (next.epoch != expected) revert WrongEpoch(next.epoch, expected);
        if (next.previous != standing) revert WrongPrevious(next.previous, standing);
        if (next.validUntil < block.timestamp) revert Expired(next.validUntil, block.timestamp);
        _checkForm(next.threshold, next.signers);
        bytes32 fingerprint = _fingerprint(next);
        _checkSignatures(current.signers, _quorum(current), fingerprint, signatures);
        _putInForce(expected, fingerprint);
    }

    /// @notice Records values. Keys that are set are skipped with a Duplicate event: one repeated key must never cost
    /// the others of its batch their transaction.
    /// @param charter The charter in force, or the one before for a day.
    /// @param keys The keys, 1 to MAX_BATCH; one that appears twice counts as a duplicate the second time.
    /// @param values The values, one per key.
    /// @param signatures By `threshold` of the charter's signers, in their order.
    function record(
        Charter calldata charter,
        bytes32[] calldata keys,
        uint256[] calldata values,
        Signature[] calldata signatures
    ) external {
        uint256 count = keys.length;
        if (count != values.length) revert LengthMismatch(count, values.length);
        if (count == 0) revert EmptyBatch();
        if (count > MAX_BATCH) revert BatchTooLarge(count, MAX_BATCH);
        bytes32 document = keccak256(
            abi.encode(
                _resultsType(values),
                _counting(charter),
                keccak256(abi.encodePacked(keys)),
                keccak256(abi.encodePacked(values))
            )
        );
        _checkSignatures(charter.signers, charter.threshold, document, signatures);
        for (uint256 i = 0; i < count; ++i) {
            _record(keys[i], values[i]);
        }
    }

    /// @notice Anchors a checkpoint of the ledger.
    /// @param charter The charter in force. The one before has no say: its successors can sign the same checkpoint, while
    /// keys that were replaced because they are stolen could anchor a size that nobody ever reaches.
    /// @param size Entries that it covers; more than the last one's.
    /// @param signatures As many as `advance` needs.
    function anchor(Charter calldata charter, uint64 size, bytes32 root, Signature[] calldata signatures)
        external
    {
        if (size <= anchoredSize) revert AnchorNotGrowing(size, anchoredSize);
        bytes32 document = keccak256(abi.encode(ANCHOR_TYPE, _standing(charter), size, root));
        _checkSignatures(charter.signers, _quorum(charter), document, signatures);
        anchoredSize = size;
        anchoredRoot = root;
        emit Anchored(size, root);
    }

    /// @notice The charter in force, and since when, in seconds since the Unix epoch.
    function inForce() external view returns (uint64 epoch, bytes32 fingerprint, uint64 since) {
        return (_epoch, charterAt[_epoch], _since);
    }

    /// @notice What is recorded under each of many keys: one call, hence one state, for a whole batch.
    /// @param keys As many as the caller's node will run for; the same key may be asked for twice.
    /// @return records One per key, in their order; of one without a record all fields are zero.
    function recordsOf(bytes32[] calldata keys) external view returns (Record[] memory records) {
        records = new Record[](keys.length);
        for (uint256 i = 0; i < keys.length; ++i) {
            (uint256 value, uint64 blockNumber, bool set) = recordOf(keys[i]);
            records[i] = Record(value, blockNumber, set);
        }
    }

    /// @notice What is recorded under one key. Without a record all three are zero.
    function recordOf(bytes32 key) public view returns (uint256 value, uint64 blockNumber, bool set) {
        Stored storage stored = _records[key];
        return (stored.isLarge ? _large[key] : stored.small, stored.blockNumber, stored.set);
    }

    function _record(bytes32 key, uint256 value) private {
        if (_records[key].set) {
            (uint256 standing,,) = recordOf(key);
            emit Duplicate(key, standing, value);
            return;
        }
        bool isLarge = value > type(uint176).max;
        if (isLarge) _large[key] = value;
        uint176 small = isLarge ? 0 : uint176(value);
        _records[key] = Stored({small: small, blockNumber: uint64(block.number), set: true, isLarge: isLarge});
        emit Recorded(key, value);
    }

    /// @dev A batch has one encoding, whichever recorder takes it: uint64[] if all its values fit, else uint256[].
    function _resultsType(uint256[] calldata values) private pure returns (bytes32) {
        for (uint256 i = 0; i < values.length; ++i) {
            if (values[i] > type(uint64).max) return WIDE_RESULTS_TYPE;
        }
        return RESULTS_TYPE;
    }

    function _putInForce(uint64 number, bytes32 fingerprint) private {
        _epoch = number;
        _since = uint64(block.timestamp);
        charterAt[number] = fingerprint;
        emit Advanced(number, fingerprint);
    }

    /// @dev The charter's fingerprint, if it is in force.
    function _standing(Charter calldata charter) private view returns (bytes32 fingerprint) {
        fingerprint = _fingerprint(charter);
        if (fingerprint != charterAt[_epoch]) revert CharterNotInForce(fingerprint);
    }

    /// @dev The charter's fingerprint, if results that it signed still count.
    function _counting(Charter calldata charter) private view returns (bytes32 fingerprint) {
        fingerprint = _fingerprint(charter);
        if (fingerprint == charterAt[_epoch]) return fingerprint;
        // Of epoch 0 there is none, and no fingerprint is zero.
        if (fingerprint != charterAt[_epoch - 1] || block.timestamp > _since + GRACE) {
            revert CharterNotInForce(fingerprint);
        }
    }

    /// @dev Both lists ascend, so one walk finds each signer, and counts it once.
    function _checkSignatures(
        address[] calldata signers,
        uint256 needed,
        bytes32 document,
        Signature[] calldata signatures
    ) private view {
        if (signatures.length < needed) revert TooFewSignatures(signatures.length, needed);
        // By the chain's id of this moment: a fork is another chain.
        bytes32 domain = keccak256(
            abi.encode(DOMAIN_TYPE, keccak256("Quorate"), keccak256("1"), block.chainid, address(this))
        );
        bytes32 digest = keccak256(abi.encodePacked(hex"1901", domain, document));
        uint256 place = 0;
        for (uint256 i = 0; i < signatures.length; ++i) {
            Signature calldata signature = signatures[i];
            address signer = ecrecover(digest, signature.v, signature.r, signature.s);
            while (place < signers.length && signers[place] != signer) ++place;
            // A bad signature recovers zero, which no signer is.
            if (place == signers.length) revert UnknownSigner(i);
            ++place;
        }
    }

    function _quorum(Charter calldata charter) private pure returns (uint256) {
        uint256 majority = charter.signers.length / 2 + 1;
        return charter.threshold > majority ? charter.threshold : majority;
    }

    function _checkForm(uint64 threshold, address[] memory signers) private pure {
        uint256 count = signers.length;
        if (threshold == 0 || threshold > count || count > MAX_SIGNERS) {
            revert BadThreshold(threshold, count);
        }
        address last = address(0);
        for (uint256 i = 0; i < count; ++i) {
            if (signers[i] <= last) revert SignersNotAscending(i);
            last = signers[i];
        }
    }

    function _fingerprint(Charter memory charter) private pure returns (bytes32) {
        return keccak256(
            abi.encode(
                CHARTER_TYPE,
                charter.epoch,
                charter.previous,
                charter.threshold,
                keccak256(abi.encodePacked(charter.signers)),
                charter.document,
                charter.validUntil
            )
        );
    }
}
