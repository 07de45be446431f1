package disk

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// This program reads a file in each way in which Java and RocksDB do, and prints the bytes that it got or the error.
const reader = `
import ctypes, errno, os, sys
c = ctypes.CDLL(None, use_errno=True)
c.fopen.restype = ctypes.c_void_p
f = os.open(sys.argv[1], os.O_RDONLY)
copy = os.open(sys.argv[1] + ".copy", os.O_WRONLY | os.O_CREAT)

def read(at):
    os.lseek(f, at, os.SEEK_SET)
    return len(os.read(f, 4096))

def fread(at):
    stream = ctypes.c_void_p(c.fopen(sys.argv[1].encode(), b"r"))
    c.fseek(stream, ctypes.c_long(at), os.SEEK_SET)
    count = c.fread_unlocked(ctypes.create_string_buffer(4096), ctypes.c_size_t(1), ctypes.c_size_t(4096), stream)
    if count == 0 and c.ferror(stream):
        raise OSError(ctypes.get_errno(), "")
    return count

for way in (read, fread, lambda at: len(os.pread(f, 4096, at)), lambda at: os.sendfile(copy, f, at, 4096),
            lambda at: os.copy_file_range(f, copy, 4096, at)):
    for at in 0, 1024, 1535, 1536:
        try:
            print(way(at), end=" ")
        except OSError as e:
            print(errno.errorcode[e.errno], end=" ")
    print()
`

func TestABadSectorSticksToItsFile(t *testing.T) {
	d, python := preloaded(t)
	file, link, other := filepath.Join(d.Data, "file"), filepath.Join(d.Data, "link"), filepath.Join(d.Data, "other")
	for _, path := range []string{file, other} {
		if err := os.WriteFile(path, make([]byte, 2000), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	info, err := os.Stat(file)
	if err != nil {
		t.Fatal(err)
	}

	if err := d.BreakSector(info, 1100); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(file, link); err != nil {
		t.Fatal(err)
	}

	for path, line := range map[string]string{link: "1024 EIO EIO 464 \n", other: "2000 976 465 464 \n"} {
		if got := python(reader, path); got != strings.Repeat(line, 5) {
			t.Errorf("each way to read %s should give %q, but they give:\n%s", filepath.Base(path), line, got)
		}
	}
}
