// Verifies a log with Go's own sumdb/note and sumdb/tlog, and shares no code with Quorate.
// It adds only what these packages lack: C2SP's tile paths, entry bundles, checkpoint header and
// cosignatures. Usage: verify DIR. DIR holds tile/ and claims.json.
package main

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

type claims struct {
	Origin    string
	Log       string
	Cosigners []string
	Trees     []struct {
		Checkpoint string
		// By the entry's index, and by the older tree's size.
		Inclusions    map[int64]tlog.RecordProof
		Consistencies map[int64]tlog.TreeProof
	}
}

func must(err error, format string, args ...any) {
	if err != nil {
		fail(format+": %v", append(args, err)...)
	}
}

func fail(format string, args ...any) {
	fmt.Fprintf(os.Stderr, format+"\n", args...)
	os.Exit(1)
}

// A note.Verifier for c2sp.org/tlog-cosignature.
type cosigner struct {
	name string
	hash uint32
	key  ed25519.PublicKey
}

func newCosigner(vkey string) cosigner {
	parts := strings.SplitN(vkey, "+", 3)
	typed, err := base64.StdEncoding.DecodeString(parts[2])
	must(err, "key %s", vkey)
	id := sha256.Sum256(append([]byte(parts[0]+"\n"), typed...))
	if typed[0] != 4 || fmt.Sprintf("%x", id[:4]) != parts[1] {
		fail("key %s: wrong type or id", vkey)
	}
	return cosigner{parts[0], binary.BigEndian.Uint32(id[:]), typed[1:]}
}

func (c cosigner) Name() string    { return c.name }
func (c cosigner) KeyHash() uint32 { return c.hash }
func (c cosigner) Verify(text, signature []byte) bool {
	if len(signature) != 8+ed25519.SignatureSize {
		return false
	}
	message := fmt.Sprintf("cosignature/v1\ntime %d\n%s", binary.BigEndian.Uint64(signature), text)
	return ed25519.Verify(c.key, []byte(message), signature[8:])
}

// A tlog.TileReader. C2SP's paths leave out the height, and say "entries" for "data".
type folder string

func (folder) Height() int                     { return 8 }
func (folder) SaveTiles([]tlog.Tile, [][]byte) {}
func (f folder) ReadTiles(tiles []tlog.Tile) (contents [][]byte, err error) {
	for _, tile := range tiles {
		path := strings.NewReplacer("tile/8/data/", "tile/entries/", "tile/8/", "tile/").Replace(tile.Path())
		content, err := os.ReadFile(filepath.Join(string(f), path))
		if err != nil {
			return nil, err
		}
		contents = append(contents, content)
	}
	return contents, nil
}

// The tiles that hold the count hashes of a level. Level -1 is that of the entries.
func tilesOf(level int, count int64) (tiles []tlog.Tile) {
	for n := int64(0); n < count/256; n++ {
		tiles = append(tiles, tlog.Tile{H: 8, L: level, N: n, W: 256})
	}
	if count%256 > 0 {
		tiles = append(tiles, tlog.Tile{H: 8, L: level, N: count / 256, W: int(count % 256)})
	}
	return tiles
}

func (f folder) entries(size int64) (entries [][]byte) {
	for _, tile := range tilesOf(-1, size) {
		contents, err := f.ReadTiles([]tlog.Tile{tile})
		must(err, "bundle")
		for rest := contents[0]; len(rest) > 0; {
			end := 2 + int(binary.BigEndian.Uint16(rest))
			entries, rest = append(entries, rest[2:end]), rest[end:]
		}
	}
	if int64(len(entries)) != size {
		fail("the bundles of size %d hold %d entries", size, len(entries))
	}
	return entries
}

// Go's own tree over the entries.
type memory []tlog.Hash

func (m memory) ReadHashes(indexes []int64) (hashes []tlog.Hash, err error) {
	for _, index := range indexes {
		hashes = append(hashes, m[index])
	}
	return hashes, nil
}

func openCheckpoint(signed, origin string, keys []note.Verifier) tlog.Tree {
	opened, err := note.Open([]byte(signed), note.VerifierList(keys...))
	must(err, "checkpoint")
	if len(opened.Sigs) != len(keys) || !strings.HasPrefix(opened.Text, origin+"\n") {
		fail("checkpoint: another origin, or a key has not signed")
	}
	tree, err := tlog.ParseTree([]byte(strings.Replace(opened.Text, origin, "go.sum database tree", 1)))
	must(err, "checkpoint")
	return tree
}

// Builds the tree anew from the bundles, and compares its root and every tile.
func rebuild(dir folder, tree tlog.Tree, entries [][]byte) (own memory) {
	for index, entry := range entries {
		hashes, err := tlog.StoredHashes(int64(index), entry, own)
		must(err, "entry %d", index)
		own = append(own, hashes...)
	}
	if root, _ := tlog.TreeHash(tree.N, own); root != tree.Hash {
		fail("the entries of size %d have another root", tree.N)
	}
	var tiles []tlog.Tile
	for level, count := 0, tree.N; count > 0; level, count = level+1, count/256 {
		tiles = append(tiles, tilesOf(level, count)...)
	}
	for _, tile := range tiles {
		expected, err := tlog.ReadTileData(tile, own)
		must(err, "tile %s", tile.Path())
		found, err := dir.ReadTiles([]tlog.Tile{tile})
		must(err, "tile %s", tile.Path())
		if !bytes.Equal(found[0], expected) {
			fail("tile %s differs", tile.Path())
		}
	}
	return own
}

func main() {
	dir := folder(os.Args[1])
	text, err := os.ReadFile(filepath.Join(string(dir), "claims.json"))
	must(err, "claims")
	var all claims
	must(json.Unmarshal(text, &all), "claims")
	logKey, err := note.NewVerifier(all.Log)
	must(err, "key %s", all.Log)
	keys := []note.Verifier{logKey}
	for _, vkey := range all.Cosigners {
		keys = append(keys, newCosigner(vkey))
	}

	counts := map[string]int{}
	for _, claim := range all.Trees {
		tree := openCheckpoint(claim.Checkpoint, all.Origin, keys)
		entries := dir.entries(tree.N)
		own := rebuild(dir, tree, entries)
		for index, proof := range claim.Inclusions {
			leaf := tlog.RecordHash(entries[index])
			must(tlog.CheckRecord(proof, tree.N, tree.Hash, index, leaf), "inclusion of %d in %d", index, tree.N)
		}
		for size, proof := range claim.Consistencies {
			old, _ := tlog.TreeHash(size, own)
			must(tlog.CheckTree(proof, tree.N, tree.Hash, size, old), "consistency of %d with %d", size, tree.N)
		}
		// Go's reader of tiles must come to the same proof as we do.
		index := tree.N / 2
		proof, err := tlog.ProveRecord(tree.N, index, tlog.TileHashReader(tree, dir))
		must(err, "proof from the tiles of size %d", tree.N)
		if !reflect.DeepEqual(proof, claim.Inclusions[index]) {
			fail("the tiles of size %d give another proof", tree.N)
		}
		counts["checkpoints"]++
		counts["entries"] += len(entries)
		counts["inclusions"] += len(claim.Inclusions)
		counts["consistencies"] += len(claim.Consistencies)
	}
	must(json.NewEncoder(os.Stdout).Encode(counts), "counts")
}
