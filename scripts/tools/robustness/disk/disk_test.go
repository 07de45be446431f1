package disk

import (
	"bytes"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// The program below is a process that writes as servers do, through the C library.
const writer = `
import os, sys
f = os.open(sys.argv[1], os.O_RDWR | os.O_CREAT)
os.write(f, b"a" * 6000)
os.fsync(f)
os.pwrite(f, b"b" * 100, 50)
os.write(f, b"c" * 5000)
`

// preloaded returns a disk on the temporary folder's own file system, and a function that runs a Python program
// on one of its files. It needs a C compiler and python3.
func preloaded(t *testing.T) (*Disk, func(program, file string) string) {
	t.Helper()
	folder := t.TempDir()
	library := filepath.Join(folder, "disk.so")
	if output, err := exec.Command("gcc", "-shared", "-fPIC", "-o", library, "../preload/disk.c", "-ldl").CombinedOutput(); err != nil {
		t.Skipf("no C compiler: %v %s", err, output)
	}
	d := &Disk{Data: filepath.Join(folder, "disk"), control: filepath.Join(folder, "control")}
	for _, path := range []string{d.Data, filepath.Join(d.control, "undo")} {
		if err := os.MkdirAll(path, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := d.openControl(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := d.file.Close(); err != nil {
			t.Error(err)
		}
	})
	return d, func(program, file string) string {
		command := exec.Command("python3", "-c", program, file)
		command.Env = append(append(os.Environ(), "LD_PRELOAD="+library), d.Environment()...)
		output, err := command.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, output)
		}
		return string(output)
	}
}

func TestOnlyWhatWasSyncedIsSure(t *testing.T) {
	d, python := preloaded(t)
	file := filepath.Join(d.Data, "file")
	python(writer, file)
	unsynced, err := d.unsynced()
	if err != nil || len(unsynced) != 1 {
		t.Fatalf("%v, %v", unsynced, err)
	}
	present, err := os.ReadFile(file)
	if err != nil || len(present) != 11000 || present[50] != 'b' {
		t.Fatalf("%d bytes, %v", len(present), err)
	}
	for _, writes := range unsynced {
		if old := before(present, writes); !bytes.Equal(old, bytes.Repeat([]byte("a"), 6000)) {
			t.Errorf("before the unsynced writes there were %d bytes", len(old))
		}
	}

	if err := d.Cut(rand.New(rand.NewPCG(1, 1))); err != nil {
		t.Fatal(err)
	}
	left, err := os.ReadFile(file)
	if err != nil || len(left) < 6000 || left[0] != 'a' || left[5999] != 'a' {
		t.Errorf("synced bytes are lost: %d are left, %v", len(left), err)
	}
	if unsynced, err = d.unsynced(); err != nil || len(unsynced) > 0 {
		t.Errorf("after the cut there is still %v, %v", unsynced, err)
	}
}
